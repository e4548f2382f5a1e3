package main

import (
	"fmt"
	"io"
	"os"
	"time"

	"github.com/schollz/progressbar/v3"

	"herald/internal/operate/backup"
	"herald/internal/redis/box"
)

// progressBar draws the progress of a command on one line of a terminal.
type progressBar struct {
	to        io.Writer
	phase     string
	bar       *progressbar.ProgressBar // nil while no bar is shown
	textWidth int                      // of the text that is shown instead of a bar, or 0
}

// newProgressBar draws on standard error, but only if that is a terminal.
func newProgressBar() *progressBar {
	if onTerminal(os.Stderr) {
		return &progressBar{to: os.Stderr}
	}
	return &progressBar{to: io.Discard}
}

// recordsPerLine is how many records of an import make one line of logProgress.
const recordsPerLine = 50_000

// logProgress shows the progress of an import where no bar can be drawn, as in the log of a job.
func logProgress(p backup.Progress) {
	if p.Records%recordsPerLine != 0 {
		return
	}

	line := p.Phase
	if p.Records > 0 || p.Total > 0 {
		line += fmt.Sprintf(": %d records", p.Records)
	}
	if p.Total > 0 {
		line += fmt.Sprintf(" (%d%%)", 100*p.Done/p.Total)
	}
	note("%s", line)
}

// showLoading shows how much of its data Redis has loaded, as one of a command's phases.
func (b *progressBar) showLoading(s box.State) {
	if s.Phase == box.Loading {
		b.show(backup.Progress{Phase: "loading", Done: int64(s.Percent), Total: 100})
	}
}

// showLoadingText says in words why a command cannot begin yet.
func (b *progressBar) showLoadingText(s box.State) {
	if s.Phase == box.Loading {
		text := s.Problem()
		b.textWidth = max(b.textWidth, len(text))
		fmt.Fprintf(b.to, "\r%s", text)
	}
}

func (b *progressBar) show(p backup.Progress) {
	const spinner = -1                             // the library's value for an unknown length
	total, done := p.Total, min(p.Done, p.Total-1) // a full bar stops drawing, and the total is an estimate
	if p.Total == 0 {
		total, done = spinner, p.Done
	}
	if b.bar == nil || p.Phase != b.phase {
		b.clear()
		b.phase, b.bar = p.Phase, progressbar.NewOptions64(total,
			progressbar.OptionSetWriter(b.to), progressbar.OptionSetWidth(20), progressbar.OptionShowDescriptionAtLineEnd(),
			progressbar.OptionSetPredictTime(false), progressbar.OptionSetElapsedTime(true),
			progressbar.OptionThrottle(100*time.Millisecond), progressbar.OptionSetSpinnerChangeInterval(0))
	}
	label := p.Phase
	if p.Records > 0 {
		label += fmt.Sprintf(": %d records", p.Records)
	}
	b.bar.Describe(label)
	_ = b.bar.Set64(done) // a terminal that fails must not stop the work
}

func (b *progressBar) clear() {
	if b.textWidth > 0 {
		fmt.Fprintf(b.to, "\r%*s\r", b.textWidth, "")
		b.textWidth = 0
	}

	if b.bar != nil {
		_ = b.bar.Clear()
		b.bar = nil
	}
}

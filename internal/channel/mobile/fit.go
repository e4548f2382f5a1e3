package mobile

import (
	"sort"

	"herald/internal/delivery/pushtext"
	"herald/internal/notify"
)

const (
	maxPayload = 4096 // bytes, for all services

	readable = 80  // characters of the title and of the text that a URL must leave room for
	roomy    = 200 // the same for a picture and a group's actors
)

// fit returns the push shortened until size is at most maxPayload. The app's data stays whole. A part of a URL would
// lead to the wrong place, so a URL that leaves no room for a readable title and text is left out.
func (p Push) fit(size func(Push) int) Push {
	if size(p) <= maxPayload {
		return p.withFittingLines(size)
	}
	group, picture := p.Group, p.Picture
	p.Picture = ""
	fits := func(characters int, g *pushtext.Group) bool {
		least := p
		least.Title, least.Text, least.Group = cut([]rune(p.Title), characters), cut([]rune(p.Text), characters), g
		least.Kind, least.Workspace = cut([]rune(p.Kind), notify.MaxKindBytes), cut([]rune(p.Workspace), notify.MaxKindBytes)
		return size(least) <= maxPayload
	}
	if p.urlOnce = !fits(readable, nil); !fits(readable, nil) {
		p.URL = ""
	}

	p.Picture = picture
	if !fits(roomy, group.WithoutAvatars()) {
		p.Picture = ""
	}

	if group != nil {
		if p.Group = group.Fit(func(g *pushtext.Group) bool { return fits(roomy, g) }); !fits(readable, p.Group) {
			p.Group = nil
		}
	}

	p = p.withFittingLines(size)

	for _, step := range []struct {
		field *string
		keep  int
	}{
		{&p.Text, readable}, {&p.Title, readable}, {&p.Kind, notify.MaxKindBytes}, {&p.Workspace, notify.MaxKindBytes},
		{&p.Text, 0}, {&p.Title, 0}, {&p.Kind, 0}, {&p.Workspace, 0}, // only if nearly everything needs escapes
	} {
		if size(p) <= maxPayload {
			break
		}
		whole := []rune(*step.field)
		more := sort.Search(min(len(whole), maxPayload)-step.keep, func(i int) bool {
			*step.field = cut(whole, step.keep+i+1)
			return size(p) > maxPayload
		})
		*step.field = cut(whole, step.keep+more)
	}

	if size(p) > maxPayload {
		p.About = ""
	}

	return p
}

// withFittingLines returns a digest with the lines for which it has room, and any other push as it is.
func (p Push) withFittingLines(size func(Push) int) Push {
	if p.fitLines == nil {
		return p
	}

	p.Text = p.fitLines(func(text string) bool {
		trial := p
		trial.Text = text

		return size(trial) <= maxPayload
	})

	return p
}

// cut returns the first n characters, and an ellipsis if there are more.
func cut(s []rune, n int) string {
	if len(s) <= n {
		return string(s)
	}
	return string(s[:n]) + "…"
}

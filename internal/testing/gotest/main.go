// Command gotest runs go test and summarises the results. scripts/gotest.sh describes its use.
package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
)

// event is a line of go test -json.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64
}

// test is what is known of a test, or of a package outside its tests.
type test struct {
	pkg, name string
	result    string // pass, fail or skip; "" until it ends
	seconds   float64
	output    []string
	waits     bool // for parallel subtests, so seconds is not the time of its work
}

func main() {
	// One run fills two cores. Beside a second one, the tests' processes starve and reach their timeouts.
	runs := make([]run, len(os.Args)-1)
	for i, arguments := range os.Args[1:] {
		runs[i].execute(strings.Fields(arguments))
	}

	var tests, slowest []*test
	for _, r := range runs {
		tests, slowest = append(tests, r.ended...), append(slowest, r.timed()...)
	}
	printSlowest(slowest)
	printSkipped(tests)
	printTotals(tests)
	if slices.ContainsFunc(runs, func(r run) bool { return r.err != nil }) {
		os.Exit(1)
	}
}

// run is one go test command.
type run struct {
	tests map[[2]string]*test // by package and name
	begun []*test
	ended []*test // without packages
	err   error
}

func (r *run) execute(arguments []string) {
	r.tests = map[[2]string]*test{}
	cmd := goTest(arguments)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if r.err = err; err != nil {
		fmt.Println(err)
		return
	}

	r.follow(out, os.Stdout)
	r.err = cmd.Wait()

	if err := r.saveResults(slices.Contains(arguments, "-race")); err != nil {
		fmt.Println(err)
		r.err = err
	}
}

// progressInterval is the longest time without a line of output.
const progressInterval = 20 * time.Second

// follow records the events of go test until they end, and reports progress while no package ends.
func (r *run) follow(events io.Reader, progress io.Writer) {
	lines := make(chan []byte)
	go sendLines(events, lines) // ends by closing lines, which the loop waits for

	start := time.Now()
	ticker := time.NewTicker(progressInterval)
	defer ticker.Stop()

	for {
		select {
		case <-ticker.C:
			elapsed := time.Since(start).Round(time.Second)
			fmt.Fprintf(progress, "... %s: %d tests done; %s\n", elapsed, len(r.ended), r.activity())

		case line, open := <-lines:
			if !open {
				return
			}

			var e event
			if json.Unmarshal(line, &e) != nil {
				fmt.Printf("%s", line)
				continue
			}

			r.record(e)
			if r.test(e.Package, "").result != "" {
				ticker.Reset(progressInterval)
			}
		}
	}
}

func sendLines(from io.Reader, lines chan<- []byte) {
	defer close(lines)

	reader := bufio.NewReader(from)
	for {
		line, err := reader.ReadBytes('\n')
		lines <- line

		if err != nil {
			return
		}
	}
}

// activity says what the run is doing.
func (r *run) activity() string {
	var running []string
	for _, t := range r.begun {
		if t.pkg != "" && t.name == "" && t.result == "" {
			running = append(running, t.pkg)
		}
	}

	if len(running) == 0 {
		return "compiling"
	}

	return "running " + strings.Join(running, ", ")
}

// saveResults appends a line for each test to the file that RESULTS names, if any.
func (r *run) saveResults(race bool) error {
	name := os.Getenv("RESULTS")
	if name == "" {
		return nil
	}

	var lines strings.Builder
	for _, t := range r.ended {
		fmt.Fprintf(&lines, "%s %s race=%t %s %.2f\n", t.pkg, t.name, race, t.result, t.seconds)
	}

	file, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}

	_, err = file.WriteString(lines.String())

	return errors.Join(err, file.Close())
}

// goTest returns the command for a run. The race detector needs cgo, so it gets that even with
// CGO_ENABLED=0, but the programs that its tests build do not.
func goTest(arguments []string) *exec.Cmd {
	wrapper, env := "", append(os.Environ(), "RESULTS=") // the tests of this command run it too
	if os.Getenv("CGO_ENABLED") == "0" && slices.Contains(arguments, "-race") {
		wrapper, env = "env CGO_ENABLED=0", append(env, "CGO_ENABLED=1")
	}
	timeout := cmp.Or(os.Getenv("TIMEOUT"), "30m")
	cmd := exec.Command("go", append([]string{"test", "-json", "-timeout", timeout, "-exec", wrapper}, arguments...)...)
	cmd.Env = env
	return cmd
}

func (r *run) test(pkg, name string) *test {
	key := [2]string{pkg, name}
	if r.tests[key] == nil {
		r.tests[key] = &test{pkg: pkg, name: name}
		r.begun = append(r.begun, r.tests[key])
	}
	return r.tests[key]
}

func (r *run) record(e event) {
	t := r.test(e.Package, e.Test)
	switch e.Action {
	case "build-output":
		fmt.Print(e.Output)
	case "output":
		if !strings.HasPrefix(e.Output, "=== ") && e.Output != "PASS\n" {
			t.output = append(t.output, e.Output)
		}
	case "pause":
		for name := path.Dir(e.Test); name != "."; name = path.Dir(name) {
			r.test(e.Package, name).waits = true
		}
	case "pass", "fail", "skip":
		t.result, t.seconds = e.Action, e.Elapsed
		if e.Test == "" {
			r.printPackage(t)
		} else {
			r.ended = append(r.ended, t)
		}
	}
}

// printPackage prints a package's result. Before a failure it prints the output of the tests that
// failed or never ended.
func (r *run) printPackage(pkg *test) {
	if pkg.result != "fail" {
		fmt.Print(strings.Join(pkg.output[max(len(pkg.output)-1, 0):], ""))
		return
	}
	var lines []string
	for _, t := range r.begun {
		if t.pkg == pkg.pkg && t != pkg && (t.result == "fail" || t.result == "") {
			lines = append(lines, t.output...)
		}
	}
	fmt.Print(strings.Join(append(lines, pkg.output...), ""))
}

// timed returns the top-level tests. It replaces a test that has parallel subtests by its subtests.
func (r *run) timed() (list []*test) {
	for _, t := range r.ended {
		if parent := path.Dir(t.name); !t.waits && (parent == "." || r.test(t.pkg, parent).waits) {
			list = append(list, t)
		}
	}
	return list
}

func printSlowest(tests []*test) {
	slices.SortStableFunc(tests, func(a, b *test) int { return cmp.Compare(b.seconds, a.seconds) })
	fmt.Println("slowest tests:")
	for _, t := range tests[:min(len(tests), 10)] {
		fmt.Printf("  %7.2f s  %s %s\n", t.seconds, t.pkg, t.name)
	}
}

var logged = regexp.MustCompile(`    \S+\.go:\d+: (.*)`)

// reason returns why a test was skipped, which is the last line that it logged.
func (t *test) reason() string {
	all := logged.FindAllStringSubmatch(strings.Join(t.output, ""), -1)
	if len(all) == 0 {
		return "no reason given"
	}
	return all[len(all)-1][1]
}

func printSkipped(tests []*test) {
	const shown = 5
	var reasons []string
	names, skipped := map[string][]string{}, 0
	for _, t := range tests {
		if t.result != "skip" {
			continue
		}
		why := t.reason()
		if names[why] == nil {
			reasons = append(reasons, why)
		}
		names[why] = append(names[why], t.pkg+" "+t.name)
		skipped++
	}
	fmt.Printf("skipped: %d of %d tests", skipped, len(tests))
	for _, why := range reasons {
		n := len(names[why])
		fmt.Printf("; %s: %s", why, strings.Join(names[why][:min(n, shown)], ", "))
		if n > shown {
			fmt.Printf(" and %d more", n-shown)
		}
	}
	fmt.Println()
}

func printTotals(tests []*test) {
	count := map[string]int{}
	for _, t := range tests {
		count[t.result]++
	}

	fmt.Printf("%d passed, %d failed, %d skipped\n", count["pass"], count["fail"], count["skip"])
}

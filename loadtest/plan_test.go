//go:build linux

package main

import (
	"fmt"
	"math"
	"os"
	"regexp"
	"strings"
	"testing"

	"herald/loadtest/capacity"
	"herald/loadtest/measure"
	"herald/loadtest/scenario"
)

func TestTheManualsMillionConnectionsAreThoseOfThePlan(t *testing.T) {
	page, err := os.ReadFile("../docs/performance.md")
	if err != nil {
		t.Fatal(err)
	}

	_, section, _ := strings.Cut(string(page), "## Plan a large deployment")
	section, _, _ = strings.Cut(section, "\n## ")
	_, command, _ := strings.Cut(section, "go run ./loadtest ")
	command, _, _ = strings.Cut(command, "```")

	var c cli
	parser, err := newParser(&c)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := parser.Parse(strings.Fields(strings.ReplaceAll(command, `\`, ""))); err != nil {
		t.Fatal(err)
	}

	costs, err := capacity.Measured()
	if err != nil {
		t.Fatal(err)
	}

	load := c.Plan.Load
	output := costs.Explain(load)

	printed := func(pattern string) string {
		match := regexp.MustCompile(`(?m)^` + pattern).FindStringSubmatch(output)
		if match == nil {
			t.Fatalf("the plan has no %s:\n%s", pattern, output)
		}

		return match[1]
	}
	lastColumn := func(row string) string { return printed(row + `.*  (\S+(?: \w+)?)(?: \(.*\))?$`) }
	about := func(v float64) string {
		step := math.Pow(10, math.Floor(math.Log10(v))-1)

		return measure.Plain.Format(math.Round(v/step) * step)
	}

	unwrapped := strings.Join(strings.Fields(section), " ")
	for _, want := range []string{
		fmt.Sprintf("| %s, one of them spare |", lastColumn("gateways")),
		fmt.Sprintf("| Shards of %v GiB,", load.ShardMemory),
		fmt.Sprintf("| %s, for %s of data |", lastColumn("Redis servers"), lastColumn("  memory, all")),
		fmt.Sprintf("| %s |", lastColumn("requests to the app's login")),
		fmt.Sprintf("| %s: `%s` |", printed(`First limit: (.*?)\.`), printed(`First limit: .*? set (\S+)`)),
		fmt.Sprintf("about %s comments a second", about(load.Busy/costs.Comment.Slot)),
		fmt.Sprintf("about %s emails", about(load.Busy/costs.Email.Slot)),
	} {
		if !strings.Contains(unwrapped, want) {
			t.Errorf("performance.md lacks %s", want)
		}
	}
}

func TestCostLoadsMeasureCPU(t *testing.T) {
	program := builtGateway(t)
	silence(t)

	for _, name := range []string{"cost-comment", "cost-email", "cost-login"} {
		r := resultsOf(t, "load", name, "--users=5", "--members=5", "--publishers=1", "--duration=1500ms", "--runs=1", "--program="+program)[0]

		for _, metric := range []string{scenario.GatewayEach, scenario.RedisEach, scenario.SlotEach} {
			if seconds, _ := r.Median(metric); seconds <= 0 {
				t.Errorf("%s: %s is %v", name, metric, seconds)
			}
		}
	}
}

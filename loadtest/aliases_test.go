//go:build linux

package main

import (
	"errors"
	"slices"
	"testing"

	"herald/loadtest/report"
	"herald/loadtest/target"
)

func parsed(t *testing.T, args ...string) *cli {
	t.Helper()
	c := &cli{}
	app, err := newParser(c)
	if err == nil {
		_, err = app.Parse(args)
	}
	if err != nil {
		t.Fatalf("%q: %v", args, err)
	}
	return c
}

func TestKindSaysWhatTheTargetIs(t *testing.T) {
	for name, want := range map[string]target.Kind{"herald": target.Herald, "nchan": target.Nchan, "baseline": target.Baseline, "baseline-unlimited": target.BaselineUnlimited} {
		m := measurement{scenarioCmd: parsed(t, "publish", "--target=http://127.0.0.1:1", "--kind="+name).Publish}
		s, err := m.server(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		if s.Name != want.Title() || s.Greets() != (want == target.Herald) {
			t.Errorf("--kind=%s: %s, speaks %T", name, s.Name, s.Dialect)
		}
	}
}

func TestFlagsSelectTheBaseline(t *testing.T) {
	if got := parsed(t, "compare", "--only=baseline-unlimited").Compare.kinds(); !slices.Equal(got, []target.Kind{target.Herald, target.BaselineUnlimited}) {
		t.Errorf("--only: %q", got)
	}
	if got := target.Kind(parsed(t, "idle", "--start=baseline").Idle.Start); got != target.Baseline {
		t.Errorf("--start: %q", got)
	}
}

func TestAStrictComparisonFailsOnAMissedGoal(t *testing.T) {
	for _, c := range []struct {
		flag, met string
		want      error
	}{{"--strict", "no", errMissed}, {"--strict", "yes", nil}, {"--quick", "no", nil}} {
		r := &report.Report{Table: &report.Table{Rows: []report.Row{{Met: "aim"}, {}, {Met: c.met}}}}
		if err := parsed(t, "compare", c.flag).Compare.finish(r); !errors.Is(err, c.want) {
			t.Errorf("%s with %q: %v", c.flag, c.met, err)
		}
	}
}

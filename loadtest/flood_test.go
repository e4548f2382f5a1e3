//go:build linux

package main

import (
	"strings"
	"testing"

	"herald/loadtest/measure"
	"herald/loadtest/scenario"
)

func TestFloodLoadCountsOvertakingEmails(t *testing.T) {
	program := builtGateway(t)
	silence(t)

	r := resultsOf(t, "load", "flood-cluster", "--program="+program, "--members=2000", "--duration=50ms")[0]

	for _, metric := range []string{scenario.OtherMention, scenario.OtherComment, scenario.OwnMention} {
		n, measured := r.Median(metric)
		if !measured || n > measure.Cap {
			t.Errorf("%s: %v (measured: %t), want at most %d", metric, n, measured, measure.Cap)
		}
	}

	// These two depend on the machine's speed.
	for _, metric := range []string{scenario.EarlyMention, scenario.Rate} {
		if _, measured := r.Median(metric); !measured {
			t.Errorf("%s was not measured", metric)
		}
	}
}

func TestPairTableHasNoRatioOfCappedCounts(t *testing.T) {
	side := func(n float64) measure.Result {
		return result(measure.Metric{Name: scenario.OwnMention, Unit: measure.Capped, Value: n})
	}

	var table strings.Builder
	printPairs(&table, []paired{{loadNamed("flood"), [2]measure.Result{side(measure.Cap + 1), side(measure.Cap)}}})

	const want = "| flood | e-mails before Acme's mention | over 500 | 500 |  |\n"
	if !strings.Contains(table.String(), want) {
		t.Errorf("the table lacks %q:\n%s", want, &table)
	}
}

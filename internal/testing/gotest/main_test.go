package main

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestProgressIsShownWhileNoPackageEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		events, goTest := io.Pipe()

		go func() { // follow returns when this ends
			defer goTest.Close()

			time.Sleep(25 * time.Second)
			fmt.Fprintln(goTest, `{"Action":"start","Package":"m/a"}`)
			fmt.Fprintln(goTest, `{"Action":"pass","Package":"m/a","Test":"TestA"}`)

			time.Sleep(25 * time.Second)
			fmt.Fprintln(goTest, `{"Action":"pass","Package":"m/a"}`)

			time.Sleep(15 * time.Second)
		}()

		var progress strings.Builder
		r := run{tests: map[[2]string]*test{}}
		r.follow(events, &progress)

		const want = "... 20s: 0 tests done; compiling\n... 40s: 1 tests done; running m/a\n"
		if progress.String() != want {
			t.Errorf("got\n%swant\n%s", &progress, want)
		}
	})
}

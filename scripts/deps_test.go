package scripts

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// bareMachine is a checkout with only deps.sh, whose user has neither root, npm nor micromamba.
type bareMachine struct {
	t   *testing.T
	dir string
}

func newBareMachine(t *testing.T) bareMachine {
	t.Helper()
	m := bareMachine{t: t, dir: t.TempDir()}

	script, err := os.ReadFile("deps.sh")
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(m.dir, "scripts"), "deps.sh", string(script))

	if err := os.Mkdir(filepath.Join(m.dir, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}

	for _, program := range []string{"sh", "dirname", "find", "ls", "ln", "mkdir", "touch"} {
		if err := os.Symlink(redistest.Require(t, program), filepath.Join(m.dir, "bin", program)); err != nil {
			t.Fatal(err)
		}
	}
	m.addProgram("id", "echo 1000")
	m.addProgram("uname", "echo Linux")

	return m
}

func (m bareMachine) addProgram(name, script string) {
	gatewaytest.WriteScript(m.t, filepath.Join(m.dir, "bin", name), "#!/bin/sh\n"+script+"\n")
}

// addInstallers adds programs that leave the files which the real ones do, without a download.
func (m bareMachine) addInstallers() {
	m.addProgram("sudo", `"$@"`)
	m.addProgram("apt-get", `for word; do
		case $word in -*) continue ;; lua-check) word=luacheck ;; gcc) word=cc ;; esac
		ln -s /bin/sh "$PATH/$word"
	done`)
	m.addProgram("npm", `mkdir -p "$2/node_modules" && touch "$2/package-lock.json" "$2/node_modules/.package-lock.json"`)
	m.addProgram("micromamba", `mkdir -p "$4/bin" && ln -s /bin/sh "$4/bin/${7%=*}"`)
}

func (m bareMachine) run(script string) (output string, code int) {
	cmd := exec.CommandContext(m.t.Context(), "sh", "-ec", script)
	cmd.Dir = m.dir
	cmd.Env = []string{"HOME=" + m.dir, "PATH=" + filepath.Join(m.dir, "bin")}
	out, _ := cmd.CombinedOutput() // callers check the exit code

	return string(out), cmd.ProcessState.ExitCode()
}

func TestLastLinesSayHowToInstallWhatDidNotRun(t *testing.T) {
	for target, named := range map[string][]string{
		"test": {"redis-server", "chromium", "mailpit", "install Node.js", "install micromamba"},
		"lint": {"scripts/lint", "ruff", "mypy", "install Node.js", "install micromamba"},
	} {
		t.Run(target, func(t *testing.T) {
			m := newBareMachine(t)
			command := "sh scripts/deps.sh " + target + " echo finished"

			out, code := m.run(command)
			_, last, _ := strings.Cut(out, "finished\n")
			_, advice, found := strings.Cut(last, "did not run. To install it:\n")
			if code != 0 || !found {
				t.Fatalf("exit code %d, want 0 and advice at the end:\n%s", code, out)
			}

			for _, want := range named {
				if !strings.Contains(advice, want) {
					t.Errorf("the advice lacks %q:\n%s", want, advice)
				}
			}

			m.addInstallers()
			if out, code := m.run(advice); code != 0 {
				t.Fatalf("following the advice fails:\n%s", out)
			}

			if out, _ := m.run(command); out != "finished\n" {
				t.Errorf("after following the advice:\n%s", out)
			}
		})
	}
}

func TestFailedTestsKeepTheirStatusBesideMissingTools(t *testing.T) {
	out, code := newBareMachine(t).run("sh scripts/deps.sh test sh -c 'exit 3'")

	if code != 3 || !strings.Contains(out, "INCOMPLETE") {
		t.Errorf("exit code %d, want 3 and what is missing:\n%s", code, out)
	}
}

func TestCIFailsWithoutItsTools(t *testing.T) {
	out, code := newBareMachine(t).run("CI=true sh scripts/deps.sh test echo finished")

	if code != 1 || strings.Contains(out, "finished") || !strings.Contains(out, "INCOMPLETE") {
		t.Errorf("exit code %d, want 1 and only what is missing:\n%s", code, out)
	}
}

func TestOtherSystemsGetNoAdviceThatWouldNotHelp(t *testing.T) {
	m := newBareMachine(t)
	m.addProgram("uname", "echo Darwin")

	out, code := m.run("sh scripts/deps.sh test echo finished")

	if code != 0 || !strings.HasPrefix(out, "finished\n") || !strings.HasSuffix(out, "They need Linux.\n") {
		t.Errorf("exit code %d, want 0, no installation, and the reason at the end:\n%s", code, out)
	}
}

package deploy

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
)

// goRelease is the Go release of go.mod without its patch, such as 1.27.
func goRelease(t *testing.T) string {
	t.Helper()
	return regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(read(t, "../../go.mod"))[1]
}

func TestImagesAndWorkflowsUseTheNewestPatchOfGo(t *testing.T) {
	release := goRelease(t)

	if strings.Contains(read(t, "../../go.mod"), "\ntoolchain ") {
		t.Error("go.mod has a toolchain line, which would make everybody download that patch")
	}

	from := argument(t, parseDockerfile(t).build, "FROM --platform=$BUILDPLATFORM ")
	if !strings.HasPrefix(from, "golang:"+release+"-") {
		t.Errorf("the image is built FROM %s, want the tag %s", from, release)
	}

	for name, s := range compose(t, nil, "demo").Services {
		if s.Build != nil && !s.Build.Pull {
			t.Errorf("%s is built with whichever patch Docker has cached", name)
		}
	}

	for _, name := range []string{"release.yml", "vulncheck.yml"} {
		text := read(t, "../../.github/workflows/"+name)
		if !strings.Contains(text, `{go-version: "`+release+`", check-latest: true}`) {
			t.Errorf("%s does not install the newest patch of Go %s", name, release)
		}
		if strings.Count(text, "docker/build-push-action") != strings.Count(text, " pull: true\n") {
			t.Errorf("%s builds an image without pulling its base", name)
		}
	}
}

func TestReleasesUseTheNewestPatchOfGo(t *testing.T) {
	release := goRelease(t)
	offline := "GOPROXY=off"
	proxy := "GOPROXY=file://" + toolchainProxy(t, release+".99", release+".100", "1.999.0")

	for _, c := range []struct {
		env  []string
		want string
		ok   bool
	}{
		{[]string{proxy}, "go" + release + ".100\n", true},
		{[]string{offline}, "set TOOLCHAIN=local", false},
		{[]string{offline, "TOOLCHAIN=local"}, "local\n", true},
	} {
		cmd := exec.CommandContext(t.Context(), "../../scripts/toolchain.sh")
		cmd.Env = append(os.Environ(), "TOOLCHAIN=", "GOSUMDB=off", "GOMODCACHE="+t.TempDir())
		cmd.Env = append(cmd.Env, c.env...)

		out, err := cmd.CombinedOutput()
		if (err == nil) != c.ok || !strings.Contains(string(out), c.want) {
			t.Errorf("%v: %v, %s; want %q", c.env, err, out, c.want)
		}
	}
}

// toolchainProxy returns a directory that lists versions of Go as a module proxy does
// (https://go.dev/doc/toolchain#download).
func toolchainProxy(t *testing.T, versions ...string) string {
	t.Helper()

	files := map[string]string{}
	for _, version := range versions {
		for _, platform := range []string{"linux-amd64", runtime.GOOS + "-" + runtime.GOARCH} {
			name := "v0.0.1-go" + version + "." + platform
			files["list"] += name + "\n"
			files[name+".info"] = fmt.Sprintf(`{"Version":%q}`, name)
		}
	}

	root := t.TempDir()
	dir := filepath.Join(root, "golang.org/toolchain/@v")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	return root
}

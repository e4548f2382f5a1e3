// Command typecheck checks that packages would compile for another system. It reads only source, which takes a
// fraction of the time of a build or of go vet, since those compile every dependency for that system.
//
//	go run ./internal/testing/typecheck -platform darwin/arm64 -tests ./...
package main

import (
	"flag"
	"log"
	"os"
	"strings"

	"golang.org/x/tools/go/packages"
)

func main() {
	log.SetFlags(0)

	platform := flag.String("platform", "", "GOOS/GOARCH")
	tests := flag.Bool("tests", false, "also check the packages' tests")
	flag.Parse()

	goos, goarch, ok := strings.Cut(*platform, "/")
	if !ok {
		log.Fatalf("-platform is %q, want one such as darwin/arm64", *platform)
	}

	config := &packages.Config{
		Mode:  packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedSyntax | packages.NeedTypes,
		Env:   append(os.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0"),
		Tests: *tests,
	}

	loaded, err := packages.Load(config, flag.Args()...)
	if err != nil {
		log.Fatal(err)
	}

	if len(loaded) == 0 {
		log.Fatalf("no package matches %q", flag.Args())
	}

	if packages.PrintErrors(loaded) > 0 {
		log.Fatalf("these do not compile for %s", *platform)
	}
}

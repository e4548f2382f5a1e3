package server

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"herald/web"
)

// The client's minified modules work together only if they come from the same build, but browsers cache each module
// separately. So the gateway rewrites the modules as it serves them. Each import gets ?v= with the build's version. The
// importer also checks that the imported module exports that version, because a proxy or CDN may drop the query.

var (
	staticImport  = regexp.MustCompile(`import\{([^}]*)\}from"\./([\w-]+\.js)";`)
	sourceMapLine = []byte("//# sourceMappingURL=")
)

// noteURL is JavaScript that lists a module's URL for $$refresh.
const noteURL = `(globalThis.$$urls??=new Set).add(import.meta.url);`

// versionedImport is JavaScript that defines $$load, which linkModule substitutes for dynamic import() calls. "$$load"
// is as long as "import", so source maps stay correct. A module that imports herald.js shares that module's copy.
//
// A failed import may mean that the gateway was updated. Reloading the page would not help, because the browser would
// reuse its cached scripts. So after a failure, $$refresh fetches the page's unversioned scripts (listed in $$urls)
// again, which updates the browser's cache. Translations such as inbox-de.js are only data, so $$load falls back to any
// version of them. Browsers remember a failed import by its URL, so the next attempt gets a new fragment.
const versionedImport = `export function $$refresh(){for(let u of globalThis.$$urls??[])u.includes("?v=%[1]s")||fetch(u,{cache:"reload"}).catch(()=>{})}` +
	`export function $$load(u){return import(u+"?v=%[1]s"+($$load[u]??"")).then(m=>{if(m.v%[1]s)return m;throw Error(u+": another version")})` +
	`.catch(e=>{$$refresh();$$load[u]="#"+Date.now();if(/(inbox|preferences)-/.test(u))return import(u);throw e})}`

// preloader is JavaScript that defines $$preload, which uses web/inbox/preload.js to fetch the inbox modules that the
// page has not loaded yet. The inbox's HTML element calls $$preload once it has loaded its badge count. A timer also
// calls $$preload, in case the page has no inbox element or no logged-in user yet.
//
// Browsers remember a failed import by its URL, so each retry uses a new fragment. The delay doubles with each retry,
// and the retries end after about 20 minutes.
const preloader = `let $$preloader,$$p=(t=5e3)=>import("./preload.js?v=%[1]s#"+t).catch(e=>new Promise(r=>{$$refresh();t<1e6&&setTimeout(r,t)}).then(()=>$$p(2*t)));` +
	`function $$preload(w){($$preloader??=$$p()).then(m=>m.preload("%[1]s",$$refresh,w))}` +
	`globalThis.document&&setTimeout($$preload,5e3);`

// scriptVersionPrefix distinguishes the gateway's version from a page's own cache buster, such as ?v=2.
const scriptVersionPrefix = "build_"

// scriptVersion is a hash of all of the client's modules. It is the same on all nodes of a release.
var scriptVersion = sync.OnceValue(func() string {
	hash := sha256.New()
	for _, name := range clientModules() {
		body, _, _, _ := web.Asset(name)
		hash.Write(linkModule(body, "")) // include the code that the gateway adds
	}

	return fmt.Sprintf("%s%x", scriptVersionPrefix, hash.Sum(nil)[:5])
})

// clientModules returns the names of the browser client's ES modules. It leaves out the service worker, which is a
// classic script.
func clientModules() []string {
	return slices.DeleteFunc(web.ClientAssets(), func(name string) bool {
		return !strings.HasSuffix(name, ".js") || name == "herald-sw.js"
	})
}

// script is one of the client's modules, as it is served.
type script struct {
	file *staticFile

	// alias is served for the URL without a version, and only re-exports the versioned URL. A page that imports the
	// plain URL thus gets the same module instance as the client's other modules, which import the versioned URL. alias
	// is nil unless another module imports this one statically.
	alias *staticFile
}

// servedScripts are the client's modules by name.
var servedScripts = sync.OnceValue(func() map[string]script {
	version := scriptVersion()
	all := map[string]script{}
	var imported []string

	for _, name := range clientModules() {
		body, contentType, _, _ := web.Asset(name)
		all[name] = script{file: newStaticFile(linkModule(body, version), contentType)}

		for _, match := range staticImport.FindAllSubmatch(body, -1) {
			imported = append(imported, string(match[2]))
		}
	}

	for _, name := range imported {
		file := all[name].file
		alias := fmt.Appendf(nil, `export*from"./%s?v=%s";`, name, version)
		all[name] = script{file: file, alias: newStaticFile(alias, file.contentType)}
	}

	return all
})

// linkModule rewrites a minified module so that it exports its version and imports only modules of that version. All
// other code keeps its line and column, so the source map stays correct.
func linkModule(module []byte, version string) []byte {
	code, sourceMap, _ := bytes.Cut(module, sourceMapLine)
	added := fmt.Appendf(nil, "export const v%s=1;", version)

	code = staticImport.ReplaceAllFunc(code, func(statement []byte) []byte {
		match := staticImport.FindSubmatch(statement)
		added = fmt.Appendf(added, `import{%s,v%s as $$v%d}from"./%s?v=%[2]s";`, match[1], version, len(added), match[2])

		return fmt.Appendf(nil, "%-*s", len(statement), ";")
	})

	if bytes.Contains(code, []byte(`import("./`)) {
		code = bytes.ReplaceAll(code, []byte(`import("./`), []byte(`$$load("./`))
		added = append(added, noteURL...)

		if bytes.Contains(added, []byte(`"./herald.js?`)) {
			added = fmt.Appendf(added, `import{$$load,$$refresh}from"./herald.js?v=%s";`, version)
		} else {
			added = fmt.Appendf(added, versionedImport, version)
		}
	}

	if bytes.Contains(code, []byte("$$preload(")) {
		added = fmt.Appendf(added, preloader, version)
	}

	return slices.Concat(code, added, []byte("\n"), sourceMapLine, sourceMap)
}

package web

// UPlot returns the vendored chart library for pages that inline it. They must include the license.
func UPlot() (js, css, license string) {
	read := func(name string) string { return string(mustRead("third_party/uplot/" + name)) }
	return read("uPlot.iife.min.js"), read("uPlot.min.css"), read("LICENSE")
}

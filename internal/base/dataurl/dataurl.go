// Package dataurl empties the data: URLs in HTML. Editors write a pasted picture as such a URL, which can be larger than a
// whole request may be, and which no email can show.
package dataurl

import (
	"regexp"
	"strings"
)

// The SDKs for TypeScript and Python have the same patterns. Each matches in linear time.
var (
	startTag  = regexp.MustCompile(`<[a-zA-Z](?:[^=>]+|=\s*(?:"[^"]*"|'[^']*')?)*`)
	attribute = regexp.MustCompile(`=\s*(?:"[^"]*"|'[^']*'|[^\s>]*)`)
	inStyle   = regexp.MustCompile(`(?i)url\(\s*(?:&quot;|["'])?data:[^)]*\)`)

	isData = regexp.MustCompile(`(?i)^=\s*["']?\s*data:[\w+.-]*[/,;]`)
)

// Empty returns HTML in which each data: URL in an attribute has no content. The text stays as it is.
func Empty(html string) string {
	if !strings.Contains(strings.ToLower(html), "data:") {
		return html
	}

	return startTag.ReplaceAllStringFunc(html, func(tag string) string {
		return attribute.ReplaceAllStringFunc(tag, emptyAttribute)
	})
}

// emptyAttribute takes a value with the equals sign before it.
func emptyAttribute(value string) string {
	if isData.MatchString(value) {
		return `="data:,"`
	}

	return inStyle.ReplaceAllString(value, "url()")
}

// Package input reads text, PEM and times in the forms that editors, shells and other programs give
// them.
package input

import (
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Text returns a copy of data without its byte order mark. It converts UTF-16 that begins with one, which
// Windows PowerShell writes, to UTF-8, with U+FFFD for each broken character. It leaves all other bytes unchanged.
func Text(data []byte) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), data) // neither transformer rejects any input

	return text
}

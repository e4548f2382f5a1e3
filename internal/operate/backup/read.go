package backup

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// maxLine is the longest line in bytes, the same as for a request's body.
const maxLine = 1 << 20

// reader validates a file line by line.
type reader struct {
	kinds        []kind
	begun, ended bool // the first and the last line have been read
	headerless   bool // the file begins with a notification, so it is not an export and needs no last line
	records      int64
}

// read calls f with each record of a file and its kind. It returns f's error, or one that names the line of
// the first mistake. The file may be in UTF-16, as Windows PowerShell redirects output.
func read(file io.Reader, kinds []kind, f func(k *kind, record any) error) error {
	text := bufio.NewReader(transform.NewReader(file, unicode.BOMOverride(transform.Nop)))
	if start, _ := text.Peek(1024); mistakenFor(start) != "" { // the scanner gets an error again
		return errors.New("the file " + mistakenFor(start))
	}

	lines := bufio.NewScanner(text)
	lines.Buffer(make([]byte, 64<<10), maxLine)
	r, number := reader{kinds: kinds}, 0
	for lines.Scan() {
		number++
		if len(bytes.TrimSpace(lines.Bytes())) == 0 || (r.ended && ownMessage.Match(lines.Bytes())) {
			continue
		}

		k, record, err := r.parse(lines.Bytes())
		switch {
		case err != nil && r.begun && !r.ended && !bytes.HasSuffix(bytes.TrimSpace(lines.Bytes()), []byte("}")):
			return fmt.Errorf("line %d: %w; the file may be truncated", number, err)
		case err != nil:
			return fmt.Errorf("line %d: %w", number, err)
		case k != nil:
			if err := f(k, record); err != nil {
				return err
			}
		}
	}

	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return fmt.Errorf("line %d: is longer than 1 MiB", number+1)
	case err != nil:
		return fmt.Errorf("line %d: %w", number+1, err)
	case !r.begun:
		return errors.New("the file is empty")
	case !r.ended && !r.headerless:
		return fmt.Errorf(`the file is truncated: {"type":%q} is missing after line %d`, typeEnd, number)
	}
	return nil
}

// parse returns the record in a line; no kind for the header and the last line.
func (r *reader) parse(text []byte) (*kind, any, error) {
	l := split(text)
	name := l.text("type")
	if !r.begun && name == typeNotification {
		r.begun = true
		r.headerless = true
	}

	switch {
	case r.ended:
		return nil, nil, fmt.Errorf(`comes after {"type":%q}: import one file at a time`, typeEnd)
	case l.err != nil:
		return nil, nil, l.err
	case !r.begun && name != typeHeader:
		return nil, nil, fmt.Errorf(`must be {"type":%q,"version":%d}, with which an export begins, or have "type":"notification"`, typeHeader, version)
	case !r.begun:
		if v := l.count("version"); l.err == nil && v != version {
			return nil, nil, fmt.Errorf("version is %d, but this gateway reads version %d: use the gateway that wrote the file", v, version)
		}
		r.begun = true
		return nil, nil, l.finish()
	case name == typeEnd:
		r.ended = true
		if l.has("records") {
			if n := l.count("records"); l.err == nil && n != r.records {
				return nil, nil, fmt.Errorf("records is %d, but the file has %d: remove this field if you have edited the file", n, r.records)
			}
		}
		return nil, nil, l.finish()
	case r.headerless && name != typeNotification:
		return nil, nil, fmt.Errorf(`is not a notification, so the file must begin with {"type":%q,"version":%d} and end with {"type":%q}`, typeHeader, version, typeEnd)
	}

	i := slices.IndexFunc(r.kinds, func(k kind) bool { return k.name == name })
	if i < 0 {
		return nil, nil, fmt.Errorf("type %.64q is not a record that this gateway knows", name)
	}
	r.records++
	record := r.kinds[i].parse(l)
	return &r.kinds[i], record, l.finish()
}

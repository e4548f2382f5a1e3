package pubsub

import (
	"bytes"
	"strconv"
)

// Redis's protocol, version 2, as far as a subscription needs it
// (https://redis.io/docs/latest/develop/reference/protocol-spec/).

// appendCommand begins a command. appendBulk appends each of its args arguments.
func appendCommand(dst []byte, name string, args int) []byte {
	dst = strconv.AppendInt(append(dst, '*'), int64(1+args), 10)
	return appendBulk(append(dst, "\r\n"...), name)
}

// appendBulk appends one string, which consists of parts.
func appendBulk(dst []byte, parts ...string) []byte {
	size := 0
	for _, p := range parts {
		size += len(p)
	}
	dst = strconv.AppendInt(append(dst, '$'), int64(size), 10)
	dst = append(dst, "\r\n"...)
	for _, p := range parts {
		dst = append(dst, p...)
	}
	return append(dst, "\r\n"...)
}

// The beginning of a message to a channel, up to its name.
var channelHead = appendBulk([]byte("*3\r\n"), "message")

// The beginning of a message to a sharded channel, up to its name.
var smessageHead = appendBulk([]byte("*3\r\n"), "smessage")

// patternHead returns the beginning of a message that matched a pattern, up to the name of its
// channel.
func patternHead(pattern string) []byte {
	return appendBulk(appendBulk([]byte("*4\r\n"), "pmessage"), pattern)
}

// cutMessage returns the channel, payload and length n of a message with this head at the
// beginning of b. n is 0 if b begins with something else, -1 if the message is incomplete.
func cutMessage(head, b []byte) (channel, payload []byte, n int) {
	if !bytes.HasPrefix(b, head) {
		if bytes.HasPrefix(head, b) {
			return nil, nil, -1
		}
		return nil, nil, 0
	}
	n = len(head)
	for _, s := range []*[]byte{&channel, &payload} {
		if n == len(b) {
			return nil, nil, -1
		}
		text, size := bulk(b[n:])
		if size <= 0 || text == nil {
			return nil, nil, min(size, 0)
		}
		*s = text
		n += size
	}
	return channel, payload, n
}

// bulk reads a bulk string, "$1\r\na\r\n", or "$-1\r\n" for null. size is its whole length,
// -1 if it is incomplete, 0 if b begins with something else.
func bulk(b []byte) (text []byte, size int) {
	n, line := number(b, '$')
	if line <= 0 || n < 0 {
		return nil, line
	}
	size = line + n + len("\r\n")
	if len(b) < size {
		return nil, -1
	}
	if b[size-2] != '\r' || b[size-1] != '\n' {
		return nil, 0
	}
	return b[line : line+n], size
}

// reply is any other reply: a line, a string, or an array of them.
type reply struct {
	kind  byte      // of the whole: + - : $ *
	texts [4][]byte // of the items of an array, else of the reply itself; nil for null
}

// cutReply returns the reply at the beginning of b, which is not empty, and its length n. n is
// 0 if b begins with something else, or with more than a subscription gets; -1 if the reply is
// incomplete.
func cutReply(b []byte) (r reply, n int) {
	r.kind = b[0]
	items := 1
	if r.kind == '*' {
		if items, n = number(b, '*'); n <= 0 || items > len(r.texts) {
			return r, min(n, 0)
		}
	}
	for i := range items {
		if n == len(b) {
			return r, -1
		}
		text, size := item(b[n:])
		if size <= 0 {
			return r, size
		}
		r.texts[i] = text
		n += size
	}
	return r, n
}

// item reads a string or a line, such as ":5\r\n"; size is as for bulk.
func item(b []byte) (text []byte, size int) {
	switch b[0] {
	case '$':
		return bulk(b)
	case '+', '-', ':':
		line := bytes.IndexByte(b, '\n') + 1
		if line == 0 {
			return nil, -1
		}
		return bytes.TrimSuffix(b[1:line-1], []byte("\r")), line
	}
	return nil, 0
}

// number reads a line of a type and a length, such as "$12\r\n" or "$-1\r\n". line is the
// line's length, -1 if it is incomplete, 0 if b begins with something else.
func number(b []byte, kind byte) (v, line int) {
	const longest = len("$2147483647\r\n")
	line = bytes.IndexByte(b[:min(len(b), longest)], '\n') + 1
	switch {
	case b[0] != kind:
		return 0, 0
	case line == 0 && len(b) < longest:
		return 0, -1
	case line < len("$0\r\n") || b[line-2] != '\r':
		return 0, 0
	}
	digits := b[1 : line-2]
	if string(digits) == "-1" {
		return -1, line
	}
	if digits[0] == '0' && len(digits) > 1 {
		return 0, 0
	}
	for _, d := range digits {
		if d < '0' || d > '9' {
			return 0, 0
		}
		v = 10*v + int(d-'0')
	}
	return v, line
}

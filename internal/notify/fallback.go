package notify

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"herald/internal/notify/via"
)

// Fallback says how to reach a user who does not have a notification some time after it was
// published. A scheduled notification stores it as JSON, so the tags must not change.
type Fallback struct {
	After  time.Duration `json:"After"`  // 1 s to MaxFallback
	Unless string        `json:"Unless"` // FallbackAcked, FallbackSeen or FallbackRead: then nothing is sent; or FallbackNever
	Via    []string      `json:"Via"`    // names of channels, such as ViaWebPush and ViaWebhook

	// Digest, if not 0, is 1 s to MaxFallback: how long the fallback may wait for others of its user, to be
	// sent in one message with them.
	Digest time.Duration `json:"Digest,omitempty"`
	// DigestBy is "", or with a Digest DigestByAbout.
	DigestBy string `json:"DigestBy,omitempty"`

	// Later are the further steps, sorted by After. No two steps share a channel, and only the first has Later.
	Later []Fallback `json:"Later,omitempty"`

	defaultVia bool // the request had no via
}

// MaxFallback is the longest Fallback.After.
const MaxFallback = 7 * 24 * time.Hour

// What a user may have done with a notification. Each includes the ones behind it.
const (
	FallbackAcked = "acked" // a device has it
	FallbackSeen  = "seen"  // the user has looked at the inbox since
	FallbackRead  = "read"
)

// FallbackNever is the Unless of a message that is sent whatever the user has done with its notification.
const FallbackNever = "never"

// DigestByAbout gives each thing its own digest of e-mail.
const DigestByAbout = "about"

// byThingMark ends the code of a fallback with DigestByAbout.
const byThingMark = "t"

// Ways to reach a user who is away.
const (
	ViaWebPush = "webpush"
	ViaWebhook = "webhook"
)

var conditions = []string{FallbackAcked, FallbackSeen, FallbackRead, FallbackNever}

const fieldFallback = "fallback"

// parseStep reads {"after":"60s","unless":"acked","via":["webpush","webhook"],"digest":"1h"}. Only
// after is required.
func parseStep(value []byte) (Fallback, error) {
	f := Fallback{Unless: FallbackAcked, Via: via.Original, defaultVia: true}
	var seen [5]bool
	err := members(value, func(name string, v []byte) (err error) {
		if isNull(v) {
			return nil
		}
		switch name {
		case "after":
			f.After, err = parseDuration(scalar(v), MaxFallback)
			return once(&seen[0], name, err)
		case "unless":
			f.Unless, err = parseWord(v, conditions)
			return once(&seen[1], name, err)
		case "via":
			f.Via, err = parseVia(v)
			f.defaultVia = false
			return once(&seen[2], name, err)
		case "digest":
			f.Digest, err = parseDuration(scalar(v), MaxFallback)
			return once(&seen[3], name, err)
		case "digestBy":
			f.DigestBy, err = parseWord(v, []string{DigestByAbout})
			return once(&seen[4], name, err)
		}
		return unknownField("", name, "after", "unless", "via", "digest", "digestBy")
	})
	if err == nil && f.DigestBy != "" && f.Digest == 0 {
		err = &FieldError{Field: "digestBy", Problem: `needs a digest, such as "digest":"10m"`}
	}
	if err == nil && f.After == 0 {
		err = &FieldError{Field: "after", Problem: "is required"}
	}
	return f, err
}

// Names reports whether a channel was asked for by name, and is not merely part of the default via. That
// is known of a parsed request or rule, not of a code. f may be nil.
func (f *Fallback) Names(way string) bool {
	return f != nil && !f.defaultVia && f.StepVia(way) != nil
}

// ExtendDefault adds channels to a fallback whose request had no via. f may be nil.
func (f *Fallback) ExtendDefault(names []string) {
	if f != nil && f.defaultVia && len(names) > 0 {
		f.Via = slices.Concat(via.Original, names)
	}
}

func parseWord(value []byte, words []string) (string, error) {
	s, _ := decodeString(value) // what is no string is none of the words
	return s, checkWord(s, words)
}

func checkWord(s string, words []string) error {
	if !slices.Contains(words, s) {
		return fmt.Errorf("must be one of %s", strings.Join(words, ", "))
	}
	return nil
}

func parseVia(value []byte) (names []string, _ error) {
	ways := via.Names()
	err := elements(value, func(_ int, v []byte) error {
		way, err := parseWord(v, ways)
		if !slices.Contains(names, way) {
			names = append(names, way)
		}
		return err
	})
	if err == nil && len(names) == 0 {
		err = checkWord("", ways)
	}
	return names, err
}

// AppendCode appends a fallback and its notification's urgency in a short form, for Redis: 60a30 means
// after 60 s, unless acked, via both original channels, urgency 0. Seconds are rounded up. Newer
// channels follow by name, as in 60a10+email, and then the seconds of a digest, as in 60a10+email/3600.
func (f *Fallback) AppendCode(dst []byte, u Urgency) []byte {
	bits, newer := byte(0), ""
	for _, way := range f.Via {
		if i := slices.Index(via.Original, way); i >= 0 {
			bits |= 1 << i
		} else {
			newer += "+" + way
		}
	}
	dst = append(append(appendSeconds(dst, f.After), f.Unless[0], '0'+bits, '0'+byte(u)), newer...)
	if f.Digest > 0 {
		dst = appendSeconds(append(dst, '/'), f.Digest)
	}
	if f.Digest > 0 && f.DigestBy != "" {
		dst = append(dst, byThingMark...)
	}
	return dst
}

func appendSeconds(dst []byte, d time.Duration) []byte {
	return strconv.AppendInt(dst, int64((d+time.Second-1)/time.Second), 10)
}

// ParseFallbackCode reads what AppendCode has written. Via may name a channel of a later release.
func ParseFallbackCode(code string) (f Fallback, u Urgency, ok bool) {
	code, digest, anyDigest := strings.Cut(code, "/")
	digest, byThing := strings.CutSuffix(digest, byThingMark)
	if byThing {
		f.DigestBy = DigestByAbout
	}
	if anyDigest {
		seconds, err := strconv.Atoi(digest)
		if err != nil || seconds < 1 || seconds > int(MaxFallback/time.Second) {
			return f, 0, false
		}
		f.Digest = time.Duration(seconds) * time.Second
	}
	code, newer, anyNewer := strings.Cut(code, "+")
	end := len(code) - 3
	if end < 1 {
		return f, 0, false
	}
	seconds, err := strconv.Atoi(code[:end])
	i := slices.IndexFunc(conditions, func(c string) bool { return c[0] == code[end] })
	if err != nil || i < 0 || seconds < 0 || seconds > int(MaxFallback/time.Second) {
		return f, 0, false
	}
	f.After, f.Unless = time.Duration(seconds)*time.Second, conditions[i]
	for bit, way := range via.Original {
		if (code[end+1]-'0')>>bit&1 == 1 {
			f.Via = append(f.Via, way)
		}
	}
	if anyNewer {
		for way := range strings.SplitSeq(newer, "+") {
			if !via.Valid(way) || !via.Newer(way) {
				return f, 0, false
			}
			f.Via = append(f.Via, way)
		}
	}
	return f, Urgency(code[end+2] - '0'), true
}

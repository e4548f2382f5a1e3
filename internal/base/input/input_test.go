package input

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"encoding/pem"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf16"
)

func asUTF16(text string, order binary.AppendByteOrder) (b []byte) {
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		b = order.AppendUint16(b, unit)
	}
	return b
}

func TestText(t *testing.T) {
	const text = "Grüße 😀\r\n"
	for _, data := range [][]byte{[]byte(text), []byte("\ufeff" + text), asUTF16(text, binary.LittleEndian), asUTF16(text, binary.BigEndian)} {
		if got := string(Text(data)); got != text {
			t.Errorf("%q is %q", data, got)
		}
	}
	for _, other := range []string{"", "\xff", "caf\xe9", "a\x00b\x00", "a\ufeff"} {
		if got := string(Text([]byte(other))); got != other {
			t.Errorf("%q became %q", other, got)
		}
	}
}

func TestBrokenUTF16IsMarked(t *testing.T) {
	for _, broken := range []string{"\xff\xfeb\x00a", "\xff\xfeb\x00\x3d\xd8", "\xff\xfeb\x00\x3d\xd8a\x00"} {
		if got := string(Text([]byte(broken))); !strings.HasPrefix(got, "b\ufffd") {
			t.Errorf("%q became %q, want a replacement character after the b", broken, got)
		}
	}
}

func TestPEM(t *testing.T) {
	der := append([]byte{0x30, 0x82}, bytes.Repeat([]byte{0xff, 0, 0x9e, 0x79}, 40)...)
	one := string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
	two := one + one
	lines := func(end string) string { return strings.ReplaceAll(two, "\n", end) }
	for name, data := range map[string]string{
		"clean": two, "BOM": "\ufeff" + one + "\ufeff" + one, "CRLF": lines("\r\n"), "CR": lines("\r"), "indented": "    " + lines("\n    "),
		"tabs": lines(" \n\t"), "empty lines": lines("\n\n"), `\n`: lines(`\n`), `\r\n`: lines(`\r\n`), `\\n`: lines(`\\n`), "echo without quotes": lines(" "),
		"one line": lines(""), "JSON of PHP": strings.ReplaceAll(strconv.Quote(two), "/", `\/`), "UTF-16": string(asUTF16(lines("\r\n"), binary.LittleEndian)),
		"text around": "subject=CN=a\n" + one + "issuer=CN=b\n" + one + "end", "commented out": "# " + strings.ReplaceAll(one, "\n", "\n# ") + "\n" + two,
	} {
		if got, err := PEM([]byte(data)); err != nil || string(got) != two {
			t.Errorf("%s: %v\n%s", name, err, got)
		}
	}
	for data, cause := range map[string]string{
		" \n": "empty", one[:100]: "cut off", strings.Replace(one, "\n", "\n*", 1): "not base64", string(der): "DER",
		base64.StdEncoding.EncodeToString([]byte(one)): "base64 -d", base64.StdEncoding.EncodeToString(der): "no -----BEGIN line",
		"ssh-ed25519 AAAA": "OpenSSH", `{"kty":"RSA"}`: "JWK", string(asUTF16(one, binary.LittleEndian)[2:]): "UTF-16",
		strings.ReplaceAll(one, "PUBLIC", "ENCRYPTED PRIVATE"):        "passphrase",
		strings.Replace(one, "\n", "\nProc-Type: 4,ENCRYPTED\n\n", 1): "passphrase",
	} {
		if _, err := PEM([]byte(data)); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%.40q: %v, want %s", data, err, cause)
		}
	}
}

func TestTime(t *testing.T) {
	want := time.Date(2027, 1, 15, 9, 30, 0, 0, time.UTC)
	for from, text := range map[string]string{
		"RFC 3339": "2027-01-15T09:30:00Z", "lower case": " 2027-01-15t09:30:00z\n", "Python": "2027-01-15 09:30:00+00:00",
		"PostgreSQL": "2027-01-15 04:30:00-05", "Java": "2027-01-15T10:30+01:00", "ZonedDateTime": "2027-01-15T10:30+01:00[Europe/Berlin]",
		"Jackson": "2027-01-15T15:00:00.000+0530", "Ruby": "2027-01-15 10:30:00 +0100", "Rails": "2027-01-15 09:30:00 UTC",
		"Go": "2027-01-15 10:30:00 +0100 CET m=+0.000012", "SQL Server": "2027-01-15 10:30:00.0000000 +01:00", "date -Ins": "2027-01-15T09:30:00,000000000+00:00",
		"basic": "20270115T093000Z", "Flask": "Fri, 15 Jan 2027 09:30:00 GMT", "email": "Fri, 15 Jan 2027 10:30:00 +0100",
		"JavaScript": "Fri Jan 15 2027 10:30:00 GMT+0100 (Central European Standard Time)",
	} {
		if got, err := Time(text); err != nil || got != want {
			t.Errorf("%s: %v, %v", from, got, err)
		}
	}
	for text, want := range map[string]error{
		"2027-01-15T09:30:00": errNoZone, "2027-01-15 09:30": errNoZone, "2027-01-15 09:30:00.123456": errNoZone, "2027-01-15": errNoClock,
		"1800005400": errNumber, "1800005400000": errNumber, "2027-01-15 09:30:00 CST": errZone, "2027-01-15 09:30:00 UTC +0100": errZone,
		"2027-01-15T09:30:00+01:00Z": errZone, "2027-01-15 09:30 PM": errZone, "2027-02-30T09:30:00Z": errCalendar, "2027-01-15T25:00:00Z": errCalendar,
		"01/02/2027 09:30Z": errTime, "Fri, 15 Jan 2027 09:30:00 EST": errTime, "": errTime,
	} {
		if got, err := Time(text); err != want {
			t.Errorf("%q: %v, %v; want %v", text, got, err, want)
		}
	}
}

func FuzzInput(f *testing.F) {
	f.Add("2027-01-15 10:30:00.5+01")
	f.Add("\xff\xfea\x00")
	f.Add("  -----BEGIN A-----\\nAAAA\\n-----END A-----")
	f.Fuzz(func(t *testing.T, text string) {
		if want, err := time.Parse(time.RFC3339, text); err == nil {
			if got, err := Time(text); err == nil && !got.Equal(want) {
				t.Errorf("%q is %v, and for the standard library %v", text, got, want)
			}
		}
		if clean, err := PEM([]byte(text)); (err == nil) != bytes.HasPrefix(clean, []byte(pemBegin)) {
			t.Errorf("%q is %q, %v", text, clean, err)
		}
	})
}

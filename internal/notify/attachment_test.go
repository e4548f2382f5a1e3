package notify

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func fileJSON(name, mediaType, content string) string {
	text, _ := json.Marshal(map[string]any{"name": name, "type": mediaType, "content": []byte(content)})

	return string(text)
}

func withFiles(files ...string) string {
	return `{"userId":"a","message":1,"email":{"attachments":[` + strings.Join(files, ",") + `]}}`
}

func calendarWith(method string) string {
	return "BEGIN:VCALENDAR\r\n" + method + "\r\nBEGIN:VEVENT\r\nDESCRIPTION:a\r\n METHOD:REPLY\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n"
}

func TestAttachmentsAreNormalized(t *testing.T) {
	const bytes = "application/octet-stream"

	for file, want := range map[string][3]string{
		fileJSON("Rechnung März 請求書.pdf", "Application/PDF; x=y", ""):                      {"Rechnung März 請求書.pdf", "application/pdf", ""},
		fileJSON("../a\\b:*?\"<>|\r\n\u202efdp.exe", "", "x"):                              {".._a_b__________fdp.exe", bytes, ""},
		fileJSON(strings.Repeat("ä", 150)+".xlsx", "", "x"):                                {strings.Repeat("ä", 97) + ".xlsx", bytes, ""},
		fileJSON(strings.Repeat("a", 196)+".exe"+strings.Repeat("b", 30), "", "x"):         {strings.Repeat("a", 196) + "_exe", bytes, ""},
		fileJSON(strings.Repeat("a", 195)+".exebbb.", "", "x"):                             {strings.Repeat("a", 195) + "_exeb", bytes, ""},
		fileJSON(strings.Repeat("a", 194)+".exezzzzzz. ", "", "x"):                         {strings.Repeat("a", 194) + "_exezz", bytes, ""},
		`{"name":"a","content":"data:image/png;base64,eA"}`:                                {"a", "image/png", ""},
		`{"name":"a","content":"data:image/png;base64,eA","type":"image/gif"}`:             {"a", "image/gif", ""},
		fileJSON("a", "text/calendar; method=cancel", calendarWith("VERSION:2.0")):         {"a", "text/calendar", "CANCEL"},
		fileJSON("a.csv", `text/csv; header=present; charset="latin1"`, "x"):               {"a.csv", "text/csv; charset=latin1", ""},
		fileJSON("a.ICS", "", calendarWith("METHOD:REQUEST")):                              {"a.ICS", bytes, "REQUEST"},
		fileJSON("a", "text/calendar; method=REQUEST", calendarWith("method:can\r\n cel")): {"a", "text/calendar", "CANCEL"},
		fileJSON("a.ics", "", calendarWith("METHOD:PUBLISH")):                              {"a.ics", bytes, ""},
		fileJSON("a.ics", "", calendarWith("VERSION:2.0")):                                 {"a.ics", bytes, ""},
		fileJSON("notes.txt", "text/plain", calendarWith("METHOD:REQUEST")):                {"notes.txt", "text/plain", ""},
	} {
		r, err := ParseRequest([]byte(withFiles(file)))
		if err != nil {
			t.Fatal(file, err)
		}

		if got := r.Email.Attachments[0]; [3]string{got.Name, got.Type, got.Method} != want {
			t.Errorf("got %q, %q and %q, want %q", got.Name, got.Type, got.Method, want)
		}
	}
}

func TestContentMayHaveAnyFormOfBase64(t *testing.T) {
	for _, content := range []string{
		`aGk/Pw==`, `aGk\/Pw`, `aGk/\r\nPw==\n`, `aGk_Pw`, `aGk_Pw==`,
		`data:;base64,aGk/Pw==`, `DATA:application/pdf;filename=a.pdf;BASE64,aGk_Pw`, `data:nonsense;base64,aGk%2FPw%3D%3D`,
	} {
		r, err := ParseRequest([]byte(withFiles(`{"name":"a","content":"` + content + `"}`)))
		if err != nil || string(r.Email.Attachments[0].Content) != "hi??" {
			t.Errorf("%s: %v", content, err)
		}
	}
}

func TestBookingFieldsAreRejectedWithTheirCause(t *testing.T) {
	small := fileJSON("a", "", "x")
	invitation := fileJSON("a.ics", "", calendarWith("METHOD:REQUEST"))
	request := func(fields string) string { return `{"message":1,` + fields + `}` }

	for body, want := range map[string]string{
		withFiles(strings.Repeat(small+",", 10) + small):                                            "email.attachments has more than 10",
		withFiles(invitation, invitation):                                                           "more than one calendar invitation",
		withFiles(small, fileJSON(" ", "", "x")):                                                    "email.attachments[1].name is required",
		withFiles(`{"name":"a"}`):                                                                   "email.attachments[0].content is required",
		withFiles(`{"name":"a","content":"https://example.com/a.pdf"}`):                             "content must be the file's bytes in Base64",
		withFiles(`{"name":"a","content":"/tmp/my-file"}`):                                          "content must be the file's bytes in Base64",
		withFiles(`{"name":"a","content":"data:text/plain,abcd"}`):                                  "content must be the file's bytes in Base64",
		withFiles(`{"filename":"a"}`):                                                               "email.attachments[0].filename is not a known field",
		withFiles(fileJSON("a", "pdf", "x")):                                                        "type must be a media type",
		withFiles(fileJSON("a", "text/plain\r\nBcc: b@example.com", "x")):                           "type must be a media type",
		request(`"userId":"a","group":{"key":"k"},"email":{"attachments":[` + small + `]}`):         "cannot be combined with group",
		request(`"userId":"a","email":{"replyTo":[` + strings.Repeat(`"a@b.c",`, 10) + `"a@b.c"]}`): "a list of up to 10",
		request(`"userId":"a","email":{"replyTo":["a@b.c",7]}`):                                     "a list of up to 10",
		request(`"userId":"a","email":{"replyTo":"a@b.c\nd@e.f\n"}`):                                "a list of up to 10",
		request(`"userId":"a","scheduleKey":"k"`):                                                   "scheduleKey needs delay or deliverAt",
		request(`"userId":"a","scheduleKey":"","delay":1`):                                          "1 to 128 bytes",
		request(`"topics":["t"],"scheduleKey":"k","delay":1`):                                       "cannot be combined with topics",
		request(`"everyone":true,"scheduleKey":"k","delay":1`):                                      "cannot be combined with topics or everyone",
	} {
		if _, err := ParseRequest([]byte(body)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.200s: %v, want %q", body, err, want)
		}
	}

	if _, err := ParseEdit([]byte(`{"message":1,"email":{"attachments":[` + small + `]}}`)); !strings.Contains(fmt.Sprint(err), "cannot be edited") {
		t.Error(err)
	}
}

func TestAttachmentsMayHave512KiBTogether(t *testing.T) {
	half := `{"name":"a","content":"` + base64.StdEncoding.EncodeToString(make([]byte, 256<<10)) + `"}`

	if _, err := ParseRequest([]byte(withFiles(half, half))); err != nil {
		t.Error(err)
	}

	_, err := ParseRequest([]byte(withFiles(half, half, fileJSON("a", "", "x"))))
	if field, ok := errors.AsType[*FieldError](err); !ok || !field.Size {
		t.Error(err)
	}
}

func TestFilesThatNeedARepairAreNoSecondInvitation(t *testing.T) {
	wellFormed := fileJSON("a.ics", "", calendarWith("METHOD:REQUEST"))
	repaired := fileJSON("b.ics", "text/calendar; method=CANCEL", calendarWith("VERSION:2.0"))

	for body, want := range map[string][2]string{
		withFiles(repaired, wellFormed): {"", "REQUEST"},
		withFiles(wellFormed, repaired): {"REQUEST", ""},
		withFiles(repaired, repaired):   {"CANCEL", ""},
	} {
		r, err := ParseRequest([]byte(body))
		if err != nil {
			t.Fatal(err)
		}

		got := [2]string{r.Email.Attachments[0].Method, r.Email.Attachments[1].Method}
		if warnings := fmt.Sprint(r.Warnings(0)); got != want || !strings.Contains(warnings, "only one invitation") {
			t.Errorf("got %q and %s, want %q", got, warnings, want)
		}
	}
}

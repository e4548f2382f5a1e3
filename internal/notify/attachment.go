package notify

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"mime"
	"net/url"
	"path"
	"regexp"
	"strings"
	"unicode"

	"herald/internal/notify/calendar"
)

// The limits of the field "email.attachments".
const (
	MaxAttachments     = 10
	MaxAttachmentBytes = 512 << 10 // of one notification's files together, after decoding

	maxFileName      = 200 // in bytes; a longer name is cut
	maxFileExtension = 20  // in bytes; a longer one is cut like the rest of the name
	maxMediaType     = 255 // in bytes, with the charset
)

const fieldAttachments = "email.attachments"

// Attachment is a file of an email. It is stored as JSON without its Content, so the tags must not change.
type Attachment struct {
	Name    string `json:"name"` // safe to save under on any system
	Type    string `json:"type"` // a media type, with no parameter but charset
	Content []byte `json:"-"`

	// Method is the METHOD of a calendar invitation, such as REQUEST or CANCEL. It is "" for any other file.
	Method string `json:"method,omitempty"`

	warning string // for the publisher; it continues a sentence that begins with the file
}

// attachmentInput is an Attachment while its fields are being parsed.
type attachmentInput struct {
	Attachment

	typeMethod string // the parameter "method" of its type
	urlType    string // the media type in its content, if that is a data: URL
}

// AttachmentBytes returns the size of the email's files together. e may be nil.
func (e *Email) AttachmentBytes() (sum int) {
	if e == nil {
		return 0
	}

	for _, file := range e.Attachments {
		sum += len(file.Content)
	}

	return sum
}

// These marks are part of a Draft.EmailID if that email has attachments, and if one of them is a calendar invitation.
const (
	AttachmentsMark = "."
	InvitationMark  = "~"
)

// HasInvitation reports whether the email of a stored notification has a calendar invitation.
func HasInvitation(frame string) bool {
	id, _ := EmailOf(frame)

	return strings.Contains(id, InvitationMark)
}

// HasAttachments reports whether the email of a stored notification has attachments.
func HasAttachments(frame string) bool {
	id, _ := EmailOf(frame)

	return strings.Contains(id, AttachmentsMark)
}

func parseAttachments(value []byte) (files []Attachment, _ error) {
	size, invitations := 0, 0
	invitation := -1 // the index of the file that is sent as one

	err := elements(value, func(i int, object []byte) error {
		if i == MaxAttachments {
			return fmt.Errorf("has more than %d files", MaxAttachments)
		}

		file, err := parseAttachment(object)
		if err != nil {
			return inside(fmt.Sprintf("[%d]", i), err)
		}

		files = append(files, file)
		size += len(file.Content)

		// Release 0.12.0 took a file whose method shows only after a repair for an ordinary one. So such a file must
		// neither get its request rejected, nor displace a well-formed invitation.
		if file.Method != "" && calendar.IsInvitation(calendar.MethodIn(string(file.Content))) {
			invitations++
			invitation = i
		} else if file.Method != "" && invitation < 0 {
			invitation = i
		}

		return nil
	})

	for i := range files {
		if files[i].Method != "" && i != invitation {
			files[i].Method = ""
			files[i].warning = "is sent as an ordinary file, because mail programs act on only one invitation in an email"
		}
	}

	switch {
	case err != nil:
		return nil, err
	case invitations > 1:
		return nil, errors.New("has more than one calendar invitation, but mail programs act on only one in an email")
	case size > MaxAttachmentBytes:
		return nil, &FieldError{Problem: fmt.Sprintf("have %d bytes together; the limit is %d: send a link instead", size, MaxAttachmentBytes), Size: true}
	}

	return files, nil
}

func parseAttachment(object []byte) (Attachment, error) {
	var file attachmentInput

	err := eachField(object, func(name string, value []byte) (err error) {
		parse, known := attachmentFields[name]
		if !known {
			return unknownInside(name, "name", "type", "content")
		}

		var text string
		if json.Unmarshal(value, &text) != nil {
			return errString
		}

		return parse(&file, strings.TrimSpace(text))
	})

	switch {
	case err != nil:
		return Attachment{}, err
	case file.Name == "":
		return Attachment{}, &FieldError{Field: "name", Problem: "is required"}
	case file.Content == nil:
		return Attachment{}, &FieldError{Field: "content", Problem: "is required"}
	}

	if file.Type == "" && file.setType(file.urlType) != nil {
		file.Type = ""
	}

	file.Type = cmp.Or(file.Type, "application/octet-stream")
	file.inspect()

	return file.Attachment, nil
}

// inspect sets the method and the warning.
func (a *attachmentInput) inspect() {
	switch {
	case len(a.Content) == 0:
		a.warning = "is empty, and is attached as a file of 0 bytes"

	case calendar.Is(a.Name, a.Type):
		_, charset, _ := strings.Cut(a.Type, "charset=")
		file := calendar.Read(a.Content, charset, a.typeMethod)

		a.warning = file.Warning()
		if calendar.IsInvitation(file.Method) {
			a.Method = file.Method
		}

	case a.Type == "application/octet-stream" && calendarStart.Match(a.Content):
		a.warning = "is a calendar file, but is not sent as one: give it the type text/calendar"
	}
}

var calendarStart = regexp.MustCompile(`(?i)^[\s\x{feff}]*BEGIN:VCALENDAR`)

// attachmentWarnings returns a warning for each file that will not work as its publisher expects. e may be nil.
func (e *Email) attachmentWarnings() (warnings []string) {
	if e == nil {
		return nil
	}

	for i, file := range e.Attachments {
		if file.warning != "" {
			warnings = append(warnings, fmt.Sprintf("%s[%d] %s", fieldAttachments, i, file.warning))
		}
	}

	return warnings
}

var attachmentFields = map[string]func(*attachmentInput, string) error{
	"name":    (*attachmentInput).setName,
	"type":    (*attachmentInput).setType,
	"content": (*attachmentInput).setContent,
}

// setName replaces the characters that file systems forbid, and those that can disguise the extension.
func (a *attachmentInput) setName(name string) error {
	a.Name = strings.Map(func(r rune) rune {
		if strings.ContainsRune(`/\:*?"<>|`, r) || unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control) {
			return '_'
		}

		return r
	}, name)

	if len(a.Name) <= maxFileName {
		return nil
	}

	// Without an extension to keep, a dot before the cut would begin a new one. Windows ignores a dot at the end.
	extension := path.Ext(a.Name)
	if len(extension) > maxFileExtension || extension == "." {
		extension = ""
		a.Name = strings.ReplaceAll(a.Name, ".", "_")
	}

	a.Name = strings.ToValidUTF8(a.Name[:maxFileName-len(extension)], "") + extension

	return nil
}

var charsetName = regexp.MustCompile(`^[\w.+-]*$`)

func (a *attachmentInput) setType(text string) error {
	if text == "" {
		return nil
	}

	mediaType, parameters, err := mime.ParseMediaType(text)
	a.Type = mediaType
	a.typeMethod = parameters["method"]

	charset := parameters["charset"]
	if charset != "" {
		a.Type += "; charset=" + charset
	}

	if err != nil || !strings.Contains(mediaType, "/") || strings.Contains(mediaType, "*") || !charsetName.MatchString(charset) || len(a.Type) > maxMediaType {
		return fmt.Errorf("must be a media type of at most %d bytes, such as application/pdf", maxMediaType)
	}

	return nil
}

var dataURLStart = regexp.MustCompile(`(?i)^data:([^,]*); ?base64,`) // RFC 2397

// setContent accepts standard or URL-safe Base64, with or without line breaks and padding, and also in a data: URL.
func (a *attachmentInput) setContent(text string) (err error) {
	start := dataURLStart.FindStringSubmatch(text)
	if start != nil {
		a.urlType = start[1]
		text, err = url.PathUnescape(text[len(start[0]):])
	}

	encoding := base64.RawStdEncoding
	if strings.ContainsAny(text, "-_") {
		encoding = base64.RawURLEncoding
	}

	if err == nil {
		a.Content, err = encoding.DecodeString(strings.TrimRight(text, "=\r\n"))
	}
	if err != nil {
		return errors.New("must be the file's bytes in Base64, not plain text, a URL or a path; a data: URL needs ;base64")
	}

	return nil
}

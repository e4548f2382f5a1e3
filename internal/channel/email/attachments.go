package email

import (
	"bytes"
	"errors"
	"io"
	"mime"
	"net/textproto"
	"regexp"
	"slices"
	"strings"

	gomail "github.com/wneessen/go-mail"

	"herald/internal/notify"
	"herald/internal/notify/calendar"
)

var errFilesGone = errors.New("its attachments are no longer stored, and no email is sent without them")

// attachments returns the files of the letter's notification. The caller of Send gives each notification with
// attachments an email of its own.
func (l Letter) attachments() ([]notify.Attachment, error) {
	if !notify.HasAttachments(l.Frames[0]) {
		return nil, nil
	}

	files := l.contentOf(l.Frames[0]).Attachments
	if len(files) == 0 {
		return nil, errFilesGone
	}

	return files, nil
}

// attach adds files to a message that already has its text and HTML. An invitation also becomes the last alternative of
// the body, which is where mail programs look for it (RFC 6047, 2.4).
func attach(msg *gomail.Msg, files []notify.Attachment) {
	var parts []*gomail.File

	for _, file := range files {
		mediaType, parameters, _ := mime.ParseMediaType(file.Type) // the request's parser has checked it

		if calendar.Is(file.Name, file.Type) {
			repaired := calendar.Read(file.Content, parameters["charset"], file.Method)
			parameters["charset"] = repaired.ContentCharset

			if file.Method != "" {
				msg.AddAlternativeString(gomail.ContentType("text/calendar; method="+file.Method), repaired.Text,
					gomail.WithPartCharset(gomail.Charset(repaired.Charset)), gomail.WithPartEncoding(gomail.EncodingB64))

				mediaType = "application/ics" // Thunderbird would show a second text/calendar part below the footer
			}
		}

		mediaType, encoding := encodingOf(mediaType, file.Content)

		// Write these headers here, because gomail would put the filename into an encoded word, where RFC 2231 is
		// required. Some versions of Outlook do not read RFC 2231, so the type's name is an encoded word.
		parameters["name"] = mime.BEncoding.Encode("UTF-8", file.Name)
		header := textproto.MIMEHeader{
			"Content-Type":        {mime.FormatMediaType(mediaType, parameters)},
			"Content-Disposition": {mime.FormatMediaType("attachment", map[string]string{"filename": file.Name})},
		}

		write := func(w io.Writer) (int64, error) { return bytes.NewReader(file.Content).WriteTo(w) }
		parts = append(parts, &gomail.File{Name: file.Name, Header: header, Enc: encoding, Writer: write})
	}

	msg.SetAttachments(parts)
}

// needsEncoding reports whether content has what SMTP cannot carry as it is: a byte outside ASCII, a NUL, a lone CR, or
// a very long line.
func needsEncoding(content []byte) bool {
	for line := range bytes.Lines(content) {
		line = bytes.TrimSuffix(bytes.TrimSuffix(line, []byte("\r\n")), []byte("\n"))
		if len(line) >= maxHeaderLine || bytes.ContainsAny(line, "\x00\r") || !isASCII(string(line)) {
			return true
		}
	}

	return false
}

// encodingOf returns the media type and the transfer encoding with which a file is attached. The types message/* and
// multipart/* must not be in Base64 (RFC 2045, 6.4). So such a file is either an email that needs no encoding, or is
// attached as plain bytes.
func encodingOf(mediaType string, content []byte) (string, gomail.Encoding) {
	switch {
	case mediaType == "message/rfc822" && !needsEncoding(content):
		return mediaType, gomail.NoEncoding
	case strings.HasPrefix(mediaType, "message/"), strings.HasPrefix(mediaType, "multipart/"):
		return "application/octet-stream", gomail.EncodingB64
	}

	return mediaType, gomail.EncodingB64
}

// filesRejected ends the detail of a failure that is about the attachments.
const filesRejected = "about the attachments"

// fileSigns has Gmail's "potential security issue" and Amavis's "- BANNED", which both mean a blocked file type.
var fileSigns = regexp.MustCompile(`attach|\bfiles?\b|file.?(name|type)|extension|executable|virus|malware|potential\s+(5\.7\.0 )?security|- banned`)

// fileExtension matches the extension of a file's name, but not the end of a date.
var fileExtension = regexp.MustCompile(`\.[a-z][a-z0-9]+$`)

// blamesFiles reports whether a server's reply to the content is about the email's attachments.
func (e envelope) blamesFiles(reply string) bool {
	reply = names.ReplaceAllString(strings.ToLower(reply), "")
	words := strings.FieldsFunc(reply, func(r rune) bool { return r != '.' && !isAlphanumeric(r) })

	isQuoted := func(file notify.Attachment) bool {
		name := strings.ToLower(file.Name)
		extension := fileExtension.FindString(name)

		return extension != "" && (strings.Contains(reply, name) || slices.Contains(words, extension))
	}

	return len(e.files) > 0 && (slices.ContainsFunc(e.files, isQuoted) || fileSigns.MatchString(reply) || sizeSigns.MatchString(reply))
}

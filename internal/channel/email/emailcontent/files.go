package emailcontent

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"herald/internal/notify"
)

// An email's attachments are one field of its hash, so whatever deletes a body deletes its files too. The email's ID
// ends with their size, which tells every reader of a notification that they exist.

const (
	// SmallFiles is the size in bytes up to which files are treated like a body. Larger ones count toward
	// Options.FileLimit, and are freed soon after they are sent.
	SmallFiles = 16 << 10

	// keptAfterSending is how long large files can still be resent to their only recipient.
	keptAfterSending = time.Hour
)

var sentScript = lua.Script("emails", "sent.lua")

// IDFor returns a new ID for an email.
func IDFor(e *notify.Email) string {
	if len(e.Attachments) == 0 {
		return NewID()
	}

	id := NewID()
	if slices.ContainsFunc(e.Attachments, func(a notify.Attachment) bool { return a.Method != "" }) {
		id += notify.InvitationMark
	}

	kibibytes := (e.AttachmentBytes() + 1023) >> 10

	return id + notify.AttachmentsMark + strconv.Itoa(kibibytes)
}

// FileBytes returns the size of the files of the email with this ID, rounded up to whole KiB.
func FileBytes(id string) int64 {
	_, suffix, _ := strings.Cut(id, notify.AttachmentsMark)
	kibibytes, _ := strconv.ParseInt(suffix, 10, 64) // 0 without files

	return kibibytes << 10
}

// File describes a stored attachment. Its Content is not set.
type File struct {
	notify.Attachment
	Bytes int `json:"bytes"`
}

// fileFields returns the hash's fields for some attachments, each followed by its value.
func fileFields(attachments []notify.Attachment) []any {
	if len(attachments) == 0 {
		return nil
	}

	var files []File
	var contents []byte
	for _, a := range attachments {
		files = append(files, File{a, len(a.Content)})
		contents = append(contents, a.Content...)
	}

	list, _ := json.Marshal(files) // strings and numbers cannot fail

	return []any{filesField, list, contentsField, contents}
}

// attachmentsOf decodes the values that fileFields has returned. It returns nil if they are missing or damaged.
func attachmentsOf(list, contents any) (attachments []notify.Attachment) {
	text, _ := contents.(string)
	rest := []byte(text)

	for _, file := range filesOf(list) {
		if file.Bytes < 0 || file.Bytes > len(rest) {
			return nil
		}

		file.Content, rest = rest[:file.Bytes], rest[file.Bytes:]
		attachments = append(attachments, file.Attachment)
	}

	return attachments
}

func filesOf(list any) (files []File) {
	text, _ := list.(string)
	if json.Unmarshal([]byte(text), &files) != nil {
		return nil
	}

	return files
}

// Files describes the attachments of the email with this ID. It returns none if they are no longer stored.
func (s *Store) Files(ctx context.Context, id string) ([]File, error) {
	read := plain(ctx, "hmget", s.key(id), filesField)
	if err := s.send(ctx, "read an email", read); err != nil {
		return nil, err
	}

	fields, _ := read.Slice() // send has checked the error

	return filesOf(fields[0]), nil
}

// Sent must be called when the mail server has accepted a notification's own email. If it has large files, and the user
// is its only recipient, it then expires within keptAfterSending.
func (s *Store) Sent(ctx context.Context, userID, frame string) error {
	id, _ := notify.EmailOf(frame)
	if FileBytes(id) <= SmallFiles {
		return nil
	}

	return s.send(ctx, "free an email's files", scripted(ctx, sentScript, s.key(id), userID, keptAfterSending.Milliseconds()))
}

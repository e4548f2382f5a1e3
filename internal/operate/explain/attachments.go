package explain

import (
	"context"
	"strings"

	"herald/internal/channel/email/emailcontent"
	"herald/internal/notify"
)

// Attachment is a file of a notification's email.
type Attachment struct {
	Name  string `json:"name,omitempty"` // only with permission
	Bytes int    `json:"bytes"`
}

// attachments returns the files of an email, or a note that says why it cannot list them. The files may be on another
// shard than the user, so a failed read does not fail the timeline. It is not repeated, since each could time out.
func (e *Explainer) attachments(ctx context.Context, f *facts, emailID string) (_ *[]Attachment, note string) {
	if e.Emails == nil || !strings.Contains(emailID, notify.AttachmentsMark) {
		return nil, ""
	}

	var files []emailcontent.File
	if f.filesErr == nil {
		files, f.filesErr = e.Emails.Files(ctx, emailID)
	}

	if f.filesErr != nil {
		return nil, "Its email's attachments cannot be listed right now."
	}
	if len(files) == 0 {
		return nil, "Its email had attachments, which Herald has since deleted."
	}

	list := make([]Attachment, len(files))
	for i, file := range files {
		list[i] = Attachment{Name: shortTitle(file.Name), Bytes: file.Bytes}
	}

	return &list, ""
}

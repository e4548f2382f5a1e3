package notify

// Edit is the body of a request that edits notifications.
type Edit struct {
	Message []byte // shares its memory with the request's body
	Email   *Email // nil if the edit has no email
}

// ParseEdit parses {"message":…,"email":…}. Its errors are *FieldError.
func ParseEdit(body []byte) (Edit, error) {
	var edit Edit
	var hasMessage, hasEmail bool

	err := document(body, func(name string, value []byte) (err error) {
		switch {
		case name != fieldMessage && name != fieldEmail:
			return unknownField("", name, fieldMessage, fieldEmail)
		case name == fieldMessage:
			edit.Message = value
			return once(&hasMessage, name, checkMessage(value))
		case !isNull(value):
			edit.Email, err = parseEmail(value)
		}

		return once(&hasEmail, name, err)
	})

	if err != nil {
		return Edit{}, asFieldError("", err)
	}
	if edit.Email != nil && len(edit.Email.Attachments) > 0 {
		return Edit{}, &FieldError{Field: fieldAttachments, Problem: "cannot be edited: recall the notification, and publish a new one"}
	}
	if !hasMessage {
		return Edit{}, &FieldError{Field: fieldMessage, Problem: "is required"}
	}

	return edit, nil
}

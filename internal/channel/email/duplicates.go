package email

import (
	"encoding/json"
	"regexp"
	"strings"

	"herald/internal/delivery"
	"herald/internal/notify"
)

// printedField finds, in a template's source, the uses of those Item fields that the default template does not print.
// For a use such as .Message.orderId, the second submatch captures the name after the dot ("orderId").
var printedField = regexp.MustCompile(`\.(About|Ref|Kind|Message)\b(?:\.([\pL\pN_]+))?`)

// distinction returns a key that represents everything that this template shows of a notification, apart from its
// title, text and links. Notifications with the same title, text and links share a row of the email only if their keys
// are equal too.
func (t *Template) distinction(frame string, l Letter) string {
	var parts []any

	if len(l.Contents) > 0 && !t.ignoresBodies {
		id, _ := notify.EmailOf(frame)
		content := l.Contents[id]

		if l.isComplete(frame) && !l.isNotLoaded(frame) {
			parts = append(parts, content.Fingerprint(), content.FromName, content.ReplyTo)
		} else if content.HasBody() || l.isNotLoaded(frame) {
			parts = append(parts, id)
		} else if !strings.Contains(frame, `"group":{`) {
			// FromName is left out of a notification group's key, because the group's row already names its actors.
			parts = append(parts, content.FromName)
		}
	}

	if len(t.printed) > 0 {
		labels := notify.LabelsOf(frame)
		content, _ := delivery.Message{Frame: frame}.Content() // ignore a damaged frame here, because Render reports it
		message, _ := decode(content.Message).(map[string]any)
		fields := map[string]any{"About": labels.About, "Ref": labels.Ref, "Kind": labels.Kind, "Message": message}

		for _, match := range t.printed {
			if match[2] != "" {
				parts = append(parts, message[match[2]])
			} else {
				parts = append(parts, fields[match[1]])
			}
		}
	}

	key, _ := json.Marshal(parts) // cannot fail, because every part was decoded from JSON

	return string(key)
}

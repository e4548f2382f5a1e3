package server

import (
	"fmt"
	"html/template"
	"strings"
	"time"

	"github.com/gofiber/fiber/v2"

	"herald/internal/base/dataurl"
	"herald/internal/channel/email"
	"herald/internal/delivery"
	"herald/web"
)

const demoEmailPath = "/demo/email"

// demoEmailCSP is the Content-Security-Policy of the email preview page. The policy also applies to the email in the
// page's frame, so it must allow the email's inline styles. It allows no scripts.
const demoEmailCSP = "default-src 'none'; img-src http: https:; style-src 'self' 'unsafe-inline'; base-uri 'none'; " +
	"frame-ancestors 'none'; form-action 'self'"

const demoComment = `{"title":"Login fails on Safari","text":"This is message.text, which the inbox shows.","url":"/"}`

// emailPreviewPage is the data for the template web/demo/email.html.
type emailPreviewPage struct {
	Given    email.Content
	Mail     delivery.EmailPreview
	Warnings []string
}

// demoEmail previews the email that Herald would send for pasted HTML. It stores and sends nothing.
func (s *Server) demoEmail(c *fiber.Ctx) error {
	_, comment := web.EmailPreview()
	given := email.Content{HTML: comment, FromName: "Bo", Subject: "[shop] Login fails on Safari (#17)"}

	if c.Method() == fiber.MethodPost {
		given.HTML = dataurl.Empty(strings.ReplaceAll(c.FormValue("html"), "\r\n", "\n"))
		given.FromName = c.FormValue("fromName")
		given.Subject = c.FormValue("subject")
	}

	return s.showEmailPreview(c, emailPreviewPage{Given: given})
}

// rejectEmailPreview responds to a form that is too large to be read.
func (s *Server) rejectEmailPreview(c *fiber.Ctx) error {
	const warning = "Your HTML is larger than the 1 MiB that this page takes, which often comes from pasted images. " +
		"Use your browser's Back button to get it back, and shorten it."

	return s.showEmailPreview(c.Status(fiber.StatusRequestEntityTooLarge), emailPreviewPage{Warnings: []string{warning}})
}

func (s *Server) showEmailPreview(c *fiber.Ctx, page emailPreviewPage) error {
	source, _ := web.EmailPreview()

	frame := fmt.Sprintf(`{"ts":%d,"emailId":"pasted","message":%s}`, time.Now().UnixMilli(), demoComment)
	m := delivery.Message{UserID: "preview"}
	m.Digest, m.Groups = delivery.NewDigest([]delivery.DigestItem{{Frame: frame}})

	var err error
	page.Mail, err = s.previewEmail(m, map[string]email.Content{"pasted": page.Given}, nil)
	if err != nil {
		return err
	}
	page.Warnings = append(page.Warnings, email.BodyWarnings(page.Given.HTML, "", []byte(demoComment), page.Mail.AppURL)...)

	c.Set("Content-Security-Policy", demoEmailCSP)
	c.Set("Referrer-Policy", "no-referrer")
	c.Set("Cache-Control", "no-store")
	c.Set("Content-Type", "text/html; charset=utf-8")

	return template.Must(template.New("email.html").Parse(source)).Execute(c, page)
}

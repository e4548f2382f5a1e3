package release

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"herald/internal/testing/await"
)

// orderScenes are stored scenes about the events of a long group, and about messages that must keep their order.
var orderScenes = []scene{
	droppedEventsSample.scene(),
	orderedInvitationsSample.scene(),
	orderedTextsSample.scene(),
}

// droppedEventsSample leaves a group of ten events, which keeps the messages of the first and the last six. A recall
// by ref finds the third only by its trace.
var droppedEventsSample = sample{"long-group", "0.13.0", func(p *player, _ map[string]string) {
	for n := 1; n <= 10; n++ {
		fields := fmt.Sprintf(`"kind":"comment","about":"$user:9","ref":"comment:%d","group":{"key":"post:9","actor":{"id":"actor-%[1]d"}}`, n)
		p.publish(fmt.Sprint("comment ", n), fields)
	}
}, func(p *player, _ map[string]string) {
	p.await("before", "/users/$user/inbox", `"count":10`)

	recall := p.call("recall", "DELETE /notifications?about=$user:9&ref=comment:3", "", key)
	if recall["warnings"] != nil {
		p.t.Errorf("%s: the recall has missed the event: %s", p.user, brief(recall))
	}

	p.await("after", "/users/$user/inbox", `"count":9`)
}}

// orderedInvitationsSample leaves three invitations that quiet hours hold. A later one must not overtake them.
var orderedInvitationsSample = sample{"invited", "0.13.0", func(p *player, _ map[string]string) {
	p.holdEmail()

	for _, message := range []string{"Booked", "Moved", "Moved again"} {
		p.invite(message, "REQUEST")
	}

	p.awaitDigested(3)
	p.awaitKey(p.redis, "user:{invited}:postponed*")
}, func(p *player, _ map[string]string) {
	p.invite("Canceled", "CANCEL")
	p.awaitDigested(4)

	p.releaseEmail()
	p.expectInOrder(&p.backend.mail.subjects, p.user+"@example.com", "Booked", "Moved", "Moved again", "Canceled")
}}

// invite publishes a notification whose email has a calendar file with a method.
func (p *player) invite(subject, method string) {
	p.t.Helper()

	file := inBase64(strings.Replace(invitation, "METHOD:REQUEST", "METHOD:"+method, 1))
	email := fmt.Sprintf(`"email":{"subject":%q,"attachments":[{"name":"invite.ics","type":"text/calendar","content":%q}]}`, subject, file)

	p.publish(subject, email, `"fallback":{"after":"1s","unless":"never","via":["email"]}`)
}

// orderedTextsSample leaves three required texts that quiet hours hold, on a channel with a maxLength. Each must get a
// message of its own, and a later one must not overtake them.
var orderedTextsSample = sample{"paged", "0.13.0", func(p *player, _ map[string]string) {
	p.beginQuietHours()
	p.prefer(`{"linked":{"pager":{}}}`)

	for _, message := range []string{"Text one", "Text two", "Text three"} {
		p.publish(message, requiredText)
	}

	p.awaitDigested(3)
	p.awaitKey(p.redis, "user:{paged}:postponed*")
}, func(p *player, _ map[string]string) {
	p.publish("Text four", requiredText)
	p.awaitDigested(4)

	p.prefer(`{"quietHours":null}`)
	p.expectInOrder(&p.backend.customBodies, p.user, "Text one", "Text two", "Text three", "Text four")
}}

const requiredText = `"fallback":{"after":"1s","unless":"never","via":["pager"]}`

// arrivals has everything that each recipient has received, oldest first. It is safe for concurrent use.
type arrivals struct {
	mu          sync.Mutex
	byRecipient map[string][]string
}

func (a *arrivals) add(recipient, message string) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if a.byRecipient == nil {
		a.byRecipient = map[string][]string{}
	}

	a.byRecipient[recipient] = append(a.byRecipient[recipient], message)
}

func (a *arrivals) of(recipient string) []string {
	a.mu.Lock()
	defer a.mu.Unlock()

	return slices.Clone(a.byRecipient[recipient])
}

// expectInOrder waits for one message for each text, and fails unless they have arrived in that order.
func (p *player) expectInOrder(received *arrivals, recipient string, texts ...string) {
	p.t.Helper()

	await.True(p.t, fmt.Sprintf("%s > the messages %q", p.user, texts), func() bool { return len(received.of(recipient)) >= len(texts) })

	got := received.of(recipient)
	if !slices.EqualFunc(got, texts, strings.Contains) {
		p.t.Errorf("%s: got %q, want %q", p.user, got, texts)
	}
}

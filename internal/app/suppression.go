package app

import (
	"context"
	"slices"

	"herald/internal/channel/email"
	"herald/internal/channel/email/bounce"
	"herald/internal/channel/email/bounces"
	"herald/internal/channel/webhook"
	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/recipients"
)

func (g *Gateway) newBounces(tagged bool) *bounces.Store {
	return bounces.New(g.shared, g.keys, g.budget, bounces.Deps{
		Recipients:  g.broker.Preferences(),
		Sender:      g.sender,
		Tagged:      tagged,
		Mask:        email.MaskReason,
		MaskContent: g.maskEmailContent,
		Undelivered: func(ctx context.Context, userID string, id notify.ID, o delivery.Outcome) error {
			return g.explainer.Journal.WriteThrough(ctx, userID, func() {
				g.fallback.Undelivered(ctx, email.Via.Name, userID, id, o)
			})
		},
		Complained: func(ctx context.Context, userID string, id notify.ID) error {
			return g.explainer.Journal.RecordComplaint(ctx, userID, id)
		},
		Suppressed: func(ctx context.Context, userID, eventID, address string, b recipients.Bounce) error {
			return g.webhooks.Send(ctx, webhook.Event{
				Type: webhook.Bounced, UserID: userID, ID: "bounced_" + eventID,
				Data:  map[string]any{"email": address, "detail": b.Detail},
				While: g.broker.Preferences().Keys.Contact(userID),
			})
		},
	})
}

// applyEmailEvents converts the bounces and complaints that an email provider has reported, and passes them to
// bounces.Store.Apply. events may be empty.
func (g *Gateway) applyEmailEvents(ctx context.Context, events []bounce.Event) error {
	converted := make([]bounces.Event, len(events))
	for i, e := range events {
		if bounce.NamesOnlySender(e.Detail, g.sender, e.Email) || bounce.NamesOnlySender(e.Detail, e.Sender, e.Email) {
			e.Blame = bounce.Other
		}

		converted[i] = bounces.Event{
			Address:      e.Email,
			Complaint:    e.Type == bounce.Complaint,
			Suppress:     e.Blame == bounce.Address,
			Inconclusive: e.Blame.Inconclusive(),
			Detail:       e.Detail,
			At:           e.At,
			Sender:       e.Sender,
			MessageID:    e.MessageID,
			ProviderID:   e.ProviderID,
			Campaign:     e.Campaign,
			Tagged:       e.Tagged,
			Untagged:     e.Untagged,
		}
	}

	return g.bounces.Apply(ctx, converted)
}

// maskEmailContent implements bounces.Deps.MaskContent.
func (g *Gateway) maskEmailContent(ctx context.Context, userID string, id notify.ID, reason string) (string, error) {
	group, err := g.broker.Boxes().Group(ctx, userID, id)
	if err != nil {
		return "", err
	}

	var frames []string
	for _, event := range slices.Backward(group.Events) {
		if emailID, _ := notify.EmailOf(event.JSON); emailID != "" {
			frames = append(frames, event.JSON)
		}
	}

	contents, err := g.emails.Load(ctx, userID, frames)

	return email.MaskContents(reason, contents), err
}

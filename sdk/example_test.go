package sdk_test

// These examples also appear in docs/reference/sdk-go.md, from which tests/sdk runs them against a gateway.

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"os"
	"time"

	"herald/sdk"
)

// The examples assume a context and a client.
var (
	ctx    context.Context
	herald *sdk.Client
)

// The webhook's example assumes HERALD_WEBHOOK_SECRET, and the body and headers of a request.
var (
	secret  string
	body    []byte
	headers http.Header
)

func ExampleNew() {
	url, key := os.Getenv("GATEWAY_URL"), os.Getenv("GATEWAY_KEY")

	herald, err := sdk.New(url, key, sdk.Options{})
	if err != nil {
		log.Fatal(err)
	}

	presence, err := herald.GetPresence(ctx, "ana")
	if err != nil {
		log.Fatal(err)
	}

	fmt.Println(presence.Online)
}

func ExampleClient_Notify() {
	_, err := herald.Notify(ctx, sdk.Notification{
		UserID: "ana",
		Kind:   "order.shipped",
		Message: map[string]any{
			"title": "Order 17 has shipped",
			"url":   "/orders/17",
		},
		Fallback: &sdk.Fallback{
			After:  sdk.Duration(10 * time.Minute),
			Unless: "read",
			Via:    []string{"email"},
		},
	}, sdk.NotifyOptions{IdempotencyKey: "order-17-shipped"})
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_NotifyBatch() {
	_, err := herald.NotifyBatch(ctx, []sdk.Notification{
		{UserID: "ana", Message: "You were assigned issue 17"},
		{UserID: "bo", Message: "Ana is working on your issue"},
	}, sdk.NotifyOptions{})
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_CancelScheduled() {
	receipt, err := herald.Notify(ctx, sdk.Notification{
		UserID:  "ana",
		Message: "Your trial ends today",
		Delay:   sdk.Duration(7 * 24 * time.Hour),
	}, sdk.NotifyOptions{})
	if err != nil {
		log.Fatal(err)
	}

	err = herald.CancelScheduled(ctx, receipt.Scheduled)
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_CancelScheduledByKey() {
	_, err := herald.CancelScheduledByKey(ctx, "ana", "reminder:booking-17", sdk.ScheduleKeyOptions{})
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_UpdateNotification() {
	n := sdk.Notification{UserID: "ana", Message: "Exporting"}

	receipt, err := herald.Notify(ctx, n, sdk.NotifyOptions{})
	if err != nil {
		log.Fatal(err)
	}

	err = herald.UpdateNotification(ctx, "ana", receipt.ID, "Export finished")
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_RecallNotification() {
	n := sdk.Notification{UserID: "ana", Message: "Bo is calling"}

	receipt, err := herald.Notify(ctx, n, sdk.NotifyOptions{})
	if err != nil {
		log.Fatal(err)
	}

	err = herald.RecallNotification(ctx, "ana", receipt.ID)
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_UpdateAbout() {
	message := map[string]any{
		"title": "Bo commented",
		"text":  "Shall we ship on Friday?",
	}
	filter := sdk.UpdateFilter{Workspace: "acme"}

	_, err := herald.UpdateAbout(ctx, "issue:17", "comment:9", message, filter)
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_RecallAbout() {
	filter := sdk.RecallFilter{Ref: new("comment:9"), Workspace: "acme"}

	_, err := herald.RecallAbout(ctx, "issue:17", filter)
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_ListInbox() {
	filter := sdk.InboxFilter{Unread: new(true)}

	for item, err := range herald.ListInbox(ctx, "ana", filter) {
		if err != nil {
			log.Fatal(err)
		}

		fmt.Println(item.ID)
	}
}

func ExampleClient_CountInbox() {
	counts, err := herald.CountInbox(ctx, "ana", sdk.Selection{})
	if err != nil {
		log.Fatal(err)
	}

	fmt.Println(counts.Unread)
}

func ExampleClient_MarkRead() {
	selection := sdk.ReadSelection{About: new("issue:17")}

	_, err := herald.MarkRead(ctx, "ana", selection)
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_Mute() {
	where := sdk.MuteOptions{Workspace: "acme"}

	err := herald.Mute(ctx, "ana", "issue:17", where)
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_UpdateLive() {
	_, err := herald.UpdateLive(ctx, sdk.LiveUpdate{
		About:   "ticket:17",
		Message: map[string]any{"status": "closed"},
		Version: new(int64(8)),
	})
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_AppendLive() {
	_, err := herald.AppendLive(ctx, sdk.LiveAppend{
		About:  "thread:17",
		Append: []any{map[string]any{"text": "Fixed, thanks!"}},
		ID:     "comment:9",
	})
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_LiveWriter() {
	writer := herald.LiveWriter(ctx, "answer:42", sdk.LiveWriterOptions{})

	for _, chunk := range []string{"It ships ", "on Monday."} {
		if err := writer.Write(chunk); err != nil {
			log.Fatal(err)
		}
	}

	if err := writer.Close(); err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_ChangeLiveAccess() {
	grant, err := herald.ChangeLiveAccess(ctx, sdk.LiveAccess{
		About:   "ticket:17",
		Allow:   []string{"ana"},
		Viewers: true,
	})
	if err != nil {
		log.Fatal(err)
	}

	fmt.Println(grant.Refused)
}

func ExampleClient_AddMembers() {
	_, err := herald.AddMembers(ctx, "issue:17", []string{"ana", "bo"})
	if err != nil {
		log.Fatal(err)
	}

	_, err = herald.Notify(ctx, sdk.Notification{
		Topics:  []string{"issue:17"},
		Except:  []string{"bo"},
		Message: "Bo commented on issue 17",
	}, sdk.NotifyOptions{})
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_UpdatePreferences() {
	_, err := herald.UpdatePreferences(ctx, "ana", map[string]any{
		"emailSchedule": map[string]any{"comment.*": "daily"},
		"digestAt":      "17:00",
	})
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_SetContact() {
	_, err := herald.SetContact(ctx, "ana", sdk.Contact{
		Email:    "ana@example.com",
		Locale:   "de",
		Timezone: "Europe/Berlin",
	})
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_SetWorkspace() {
	acme := sdk.Workspace{Name: "Acme", Accent: "#2b5fde"}

	_, err := herald.SetWorkspace(ctx, "acme", acme)
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_GetTimeline() {
	filter := sdk.TimelineFilter{Limit: 1}

	timeline, err := herald.GetTimeline(ctx, "bo", filter)
	if err != nil {
		log.Fatal(err)
	}

	for _, entry := range timeline.Notifications {
		fmt.Println(entry.Cause, entry.Text)
	}
}

func ExampleUserToken() {
	keys := os.Getenv("HERALD_JWT_KEYS")
	options := sdk.TokenOptions{TTL: 15 * time.Minute}

	token, err := sdk.UserToken(keys, "ana", options)
	if err != nil {
		log.Fatal(err)
	}

	fmt.Println(token)
}

func ExampleVerifyWebhook() {
	event, err := sdk.VerifyWebhook(secret, body, headers, sdk.WebhookOptions{})
	if err != nil {
		log.Print(err) // respond with 401
		return
	}

	fmt.Println(event.ID, event.Type, event.Data.UserID)
}

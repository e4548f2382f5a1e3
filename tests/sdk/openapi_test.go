package sdk_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/openapi"
	"herald/sdk"
)

var described = sync.OnceValue(func() *openapi.Document { return must(openapi.Load("../../docs/openapi.yaml")) })

func (r request) operation() openapi.Node {
	return described().Operation(r.method, r.url.EscapedPath())
}

func bodyOf(n openapi.Node) openapi.Node { return n.Child("content", "application/json", "schema") }

// parameters returns the values that a request has for each described parameter.
func (r request) parameters() map[string][]string {
	values := map[string][]string{}
	for _, p := range r.operation().Child("parameters").Elements() {
		name := p.Child("name").Text()
		values[name] = map[string][]string{"query": r.url.Query()[name], "header": r.header.Values(name)}[p.Child("in").Text()]
	}
	return values
}

// validate returns how a request differs from the description.
func validate(r request) (all error) {
	operation, values := r.operation(), r.parameters()
	if operation.Value == nil {
		return errors.New("there is no such operation")
	}
	for _, p := range operation.Child("parameters").Elements() {
		for _, text := range values[p.Child("name").Text()] {
			all = errors.Join(all, openapi.ValidateText(p.Child("schema"), text))
		}
	}
	for name := range r.url.Query() {
		if values[name] == nil {
			all = errors.Join(all, fmt.Errorf("there is no parameter %s", name))
		}
	}
	all = errors.Join(all, openapi.CheckBody(operation.Child("requestBody"), r.header.Get("Content-Type"), r.body))
	if r.url.Path == "/notify/batch" { // its schema admits any item
		for _, item := range convert[struct{ Notifications []json.RawMessage }](json.RawMessage(r.body)).Notifications {
			all = errors.Join(all, described().Find("#/components/schemas/Notification").ValidateJSON(string(item)))
		}
	}
	return all
}

// backendOperations returns the operations that an API key can call, by their ids.
func backendOperations() map[string]openapi.Node {
	found, paths := map[string]openapi.Node{}, described().Root.Child("paths")
	for _, path := range paths.Names() {
		for _, method := range paths.Child(path).Names() {
			operation := paths.Child(path, method)
			if slices.ContainsFunc(operation.Child("security").Elements(), func(n openapi.Node) bool { return n.Child("apiKey").Value != nil }) {
				found[operation.Child("operationId").Text()] = operation
			}
		}
	}
	return found
}

// unused returns the backend operations, parameters and fields of bodies that no request has.
func unused(requests []request) []string {
	left := map[string]bool{}
	for id, operation := range backendOperations() {
		left[id] = true
		for _, p := range operation.Child("parameters").Elements() {
			left[id+"?"+p.Child("name").Text()] = p.Child("in").Text() != "path"
		}
		for _, name := range bodyOf(operation.Child("requestBody")).Child("properties").Names() {
			left[id+"."+name] = true
		}
	}
	for _, r := range requests {
		id := r.operation().Child("operationId").Text()
		delete(left, id)
		for name, values := range r.parameters() {
			if len(values) > 0 {
				delete(left, id+"?"+name)
			}
		}
		if r.body != "" {
			for name := range convert[obj](json.RawMessage(r.body)) {
				delete(left, id+"."+name)
			}
		}
	}
	maps.DeleteFunc(left, func(_ string, needed bool) bool { return !needed })
	return slices.Sorted(maps.Keys(left))
}

// A shape is a type that the SDKs have under one name. Its fields are those of its schemas together.
type shape struct {
	inGo    any
	schemas []openapi.Node
	differs string // fields that it adds (+) or leaves out (-)
}

func shapes() map[string]shape {
	operations := backendOperations()
	schema := func(name string, below ...string) openapi.Node {
		return described().Root.Child("components", "schemas", name).Child(below...)
	}
	body := func(id string) openapi.Node { return bodyOf(operations[id].Child("requestBody")) }
	response := func(id string, below ...string) openapi.Node {
		responses := operations[id].Child("responses")
		return bodyOf(responses.Child(responses.Names()[0])).Child(below...)
	}
	of := func(inGo any, differs string, schemas ...openapi.Node) shape { return shape{inGo, schemas, differs} }
	var events, data []openapi.Node
	for _, name := range described().Root.Child("webhooks").Names() {
		event := bodyOf(described().Root.Child("webhooks", name, "post", "requestBody"))
		events, data = append(events, event), append(data, event.Child(props, "data"))
	}
	return map[string]shape{
		"Notification":          of(sdk.Notification{}, "-type", schema("Notification")), // another name of kind
		"Fallback":              of(sdk.Fallback{}, "", schema("FallbackStep"), schema("ScheduledFallbackStep")),
		"Translation":           of(sdk.Translation{}, "", schema("Translation")),
		"PushOptions":           of(sdk.PushOptions{}, "", schema("PushOptions")),
		"Email":                 of(sdk.Email{}, "", schema("Email")),
		"EmailReader":           of(sdk.EmailReader{}, "", schema("EmailReader")),
		"Attachment":            of(sdk.Attachment{}, "", schema("Attachment")),
		"GroupEvent":            of(sdk.GroupEvent{}, "", schema("GroupEvent")),
		"Actor":                 of(sdk.Actor{}, "", schema("GroupEvent", props, "actor"), schema("Group", props, "actors", "items")),
		"Group":                 of(sdk.Group{}, "", schema("Group")),
		"Receipt":               of(sdk.Receipt{}, "", schema("Receipt"), schema("UserReceipt"), response("publishBatch")),
		"InboxItem":             of(sdk.InboxItem{}, "-ephemeral", schema("InboxItem"), schema("NotificationFrame")), // webhooks are about stored ones
		"NotificationStatus":    of(sdk.NotificationStatus{}, "", response("getNotification")),
		"DeviceReceipt":         of(sdk.DeviceReceipt{}, "", schema("DeviceReceipt")),
		"Delivery":              of(sdk.Delivery{}, "", schema("PushReceipt"), schema("EmailReceipt"), schema("ChannelReceipt"), schema("WebhookReceipt")),
		"ScheduledNotification": of(sdk.ScheduledNotification{}, "-type", response("listScheduled", props, "scheduled", "items")),
		"Timeline":              of(sdk.Timeline{}, "", response("getTimeline")),
		"TimelineEntry":         of(sdk.TimelineEntry{}, "", schema("TimelineEntry")),
		"TimelineStep":          of(sdk.TimelineStep{}, "", schema("TimelineStep")),
		"TimelineAttachment":    of(sdk.TimelineAttachment{}, "", schema("TimelineAttachment")),
		"TimelineScheduled":     of(sdk.TimelineScheduled{}, "", response("getTimeline", props, "scheduled", "items")),
		"TimelineSummary":       of(sdk.TimelineSummary{}, "", response("getTimeline", props, "summary")),
		"TimelineFinding":       of(sdk.TimelineFinding{}, "", schema("TimelineFinding")),
		"TimelineRepair":        of(sdk.TimelineRepair{}, "", response("getTimeline", props, "repairs", "items")),
		"ContactMatches":        of(sdk.ContactMatches{}, "-warnings", response("searchContacts")),
		"Unsubscribe":           of(sdk.Unsubscribe{}, "", response("resubscribe", props, "ended", "items")),
		"KindStats":             of(sdk.KindStats{}, "", response("getKindStats")),
		"KindCounts":            of(sdk.KindCounts{}, "", response("getKindStats", props, "kinds", "items")),
		"StatsWorkspace":        of(sdk.StatsWorkspace{}, "", response("getKindStats", props, "workspaces", "items")),
		"Sending":               of(sdk.Sending{}, "", response("getSending")),
		"RecentFlow":            of(sdk.RecentFlow{}, "", schema("RecentFlow")),
		"WideFlow":              of(sdk.WideFlow{}, "", schema("WideFlow")),
		"FlowSpan":              of(sdk.FlowSpan{}, "", schema("FlowSpan")),
		"SendingQueue":          of(sdk.SendingQueue{}, "", schema("SendingQueue")),
		"Flow":                  of(sdk.Flow{}, "", schema("Flow")),
		"PauseResult":           of(sdk.PauseResult{}, "", schema("PauseResult")),
		"DiscardResult":         of(sdk.DiscardResult{}, "", response("discardMessages")),
		"FailurePage":           of(sdk.FailurePage{}, "", response("getFailures")),
		"Failure":               of(sdk.Failure{}, "", response("getFailures", props, "failures", "items")),
		"InboxCounts":           of(sdk.InboxCounts{}, "", response("countUserInbox")),
		"ReadSelection":         of(sdk.ReadSelection{}, "", body("markReadForUser")),
		"Mute":                  of(sdk.Mute{}, "", schema("Mute")),
		"LiveUpdate":            of(sdk.LiveUpdate{}, "-append -id", body("updateLive")),
		"LiveUpdateResult":      of(sdk.LiveUpdateResult{}, "-duplicate -warnings", response("updateLive")),
		"LiveAppend":            of(sdk.LiveAppend{}, "-message -version", body("updateLive")),
		"LiveAppendResult":      of(sdk.LiveAppendResult{}, "-stale -warnings", response("updateLive")),
		"LiveAccess":            of(sdk.LiveAccess{}, "", body("changeLiveAccess")),
		"LiveAccessResult":      of(sdk.LiveAccessResult{}, "-warnings", response("changeLiveAccess")),
		"LiveState":             of(sdk.LiveState{}, "", response("getLive")),
		"LiveViewers":           of(sdk.LiveViewers{}, "", response("getLive", props, "viewers")),
		"Marks":                 of(sdk.Marks{}, "", body("markNotificationsForUser")),
		"Counts":                of(sdk.Counts{}, "-warnings", response("markReadForUser"), response("markNotificationsForUser")),
		"Preferences":           of(sdk.Preferences{}, "", schema("Preferences")),
		"PreferencesPatch":      of(nil, "", body("patchUserPreferences")), // a map in Go
		"ChannelLink":           of(sdk.ChannelLink{}, "", schema("ChannelLink")),
		"WorkspaceChanged":      of(sdk.WorkspaceChanged{}, "", schema("WorkspaceChanged")),
		"WorkspaceOff":          of(sdk.WorkspaceOff{}, "", schema("WorkspaceOff")),
		"PreferenceOptions":     of(sdk.PreferenceOptions{}, "", schema("PreferenceOptions")),
		"Workspace":             of(sdk.Workspace{}, "", schema("Workspace")),
		"LeaveResult":           of(sdk.LeaveResult{}, "", response("leaveWorkspace")),
		"QuietHours":            of(sdk.QuietHours{}, "", schema("QuietHours")),
		"Kind":                  of(sdk.Kind{}, "", schema("Preferences", props, "kinds", "items")),
		"Contact":               of(sdk.Contact{}, "", schema("Contact")),
		"Bounce":                of(sdk.Bounce{}, "", schema("Contact", props, "bounced")),
		"MemberChange":          of(sdk.MemberChange{}, "", body("changeMembers")),
		"EmailEvent":            of(sdk.EmailEvent{}, "", body("reportEmailEvent")),
		"MemberCount":           of(sdk.MemberCount{}, "", response("changeMembers")),
		"Broadcast":             of(sdk.Broadcast{}, "", schema("Broadcast")),
		"BroadcastList":         of(sdk.BroadcastList{}, "-next", response("listBroadcasts")),
		"Session":               of(sdk.Session{}, "-warnings", schema("Session"), response("createSession")), // the clients' callback gets them
		"LogoutResult":          of(sdk.LogoutResult{}, "-warnings", response("logoutUser")),
		"PushSubscription":      of(sdk.PushSubscription{}, "", response("listPushSubscriptions", props, "subscriptions", "items")),
		"DeviceRegistration":    of(sdk.DeviceRegistration{}, "", body("registerUserDevice")),
		"Device":                of(sdk.Device{}, "", response("listUserDevices", props, "devices", "items")),
		"Presence":              of(sdk.Presence{}, "", response("getPresence"), response("queryPresence", props, "results", "items")),
		"WebhookEvent":          of(sdk.WebhookEvent{}, "+id", events...), // from the header
		"WebhookThing":          of(sdk.WebhookThing{}, "", schema("WebhookThing")),
		"WebhookData":           of(sdk.WebhookData{}, "", data...),
		"Digest":                of(sdk.Digest{}, "", bodyOf(described().Root.Child("webhooks", "notification.unacked", "post", "requestBody")).Child(props, "data", props, "digest")),
	}
}

const props = "properties"

func (s shape) fields(t *testing.T) (all []string) {
	for _, schema := range s.schemas {
		if schema.Child(props).Value == nil {
			t.Errorf("a schema of %T has moved", s.inGo)
		}
		all = append(all, schema.Child(props).Names()...)
	}
	if added, ok := strings.CutPrefix(s.differs, "+"); ok {
		all = append(all, added)
	}
	return slices.DeleteFunc(all, func(name string) bool { return slices.Contains(strings.Fields(s.differs), "-"+name) })
}

// TestTypesHaveTheDescribedFields fails when docs/openapi.yaml gains a field that an SDK lacks.
func TestTypesHaveTheDescribedFields(t *testing.T) {
	t.Parallel()
	shapes := shapes()
	for language, read := range map[string]func(*testing.T) map[string][]string{
		"Go": func(*testing.T) map[string][]string {
			types := map[string][]string{}
			for name, s := range shapes {
				if types[name] = s.fields(t); s.inGo != nil {
					types[name] = jsonNames(reflect.TypeOf(s.inGo))
				}
			}
			return types
		},
		"TypeScript": func(*testing.T) map[string][]string {
			types, text := map[string][]string{}, string(must(os.ReadFile("../../web/client/dist/types/server/schema.d.ts")))
			for _, m := range regexp.MustCompile(`(?s)interface (\w+?)(?:Of<.*?>)?(?: extends (\w+))? \{(.*?)\n\}`).FindAllStringSubmatch(text, -1) {
				types[m[1]] = slices.Clone(types[m[2]])
				for _, field := range regexp.MustCompile(`(?m)^    (\w+)\??:`).FindAllStringSubmatch(m[3], -1) {
					types[m[1]] = append(types[m[1]], field[1])
				}
			}
			return types
		},
		"Python": func(t *testing.T) map[string][]string {
			types := convert[map[string][]string](startPython(t)(t.Context(), call{Method: "fields", Options: obj{}}).Result)
			maps.DeleteFunc(types, func(name string, _ []string) bool { return name[0] == '_' })
			return types
		},
	} {
		t.Run(language, func(t *testing.T) {
			types := read(t)
			if got, want := slices.Sorted(maps.Keys(types)), slices.Sorted(maps.Keys(shapes)); !slices.Equal(got, want) {
				t.Errorf("the types are\n%v, want\n%v", got, want)
			}
			for name, s := range shapes {
				got, want := slices.Sorted(slices.Values(types[name])), slices.Compact(slices.Sorted(slices.Values(s.fields(t))))
				if !slices.Equal(got, want) {
					t.Errorf("%s has\n%v, the description\n%v", name, got, want)
				}
			}
		})
	}
}

func jsonNames(t reflect.Type) (all []string) {
	for _, field := range reflect.VisibleFields(t) {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" && name != "-" {
			all = append(all, name)
		}
	}
	return all
}

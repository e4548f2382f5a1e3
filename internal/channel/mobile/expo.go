package mobile

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"regexp"
	"slices"
	"sync"

	"herald/internal/base/input"
	"herald/internal/notify/pushjson"
)

// Limit: An Android device that registers through Expo without platform shows too high a number. It gets the unread
// count in each push, and its launcher adds them up. Always send platform.
//
// Limit: A push through Expo can show as sent and fail later, when its receipt arrives. You can resend it.
//
// Limit: Expo's 403 is ambiguous: it means wrong credentials or another project's token. Until a node has had a
// push accepted, it reports a pause but keeps sending to other devices, until 20 are rejected. Check the access
// token first.

// expo sends through Expo's push service: https://docs.expo.dev/push-notifications/sending-notifications/
type expo struct {
	// Static after construction.
	url       string
	transport http.RoundTripper
	header    map[string]string
	slots     chan struct{} // one value per running batch; never closed

	mu          sync.Mutex
	pending     []*expoMessage
	dispatching bool
	lastTicket  string
}

const (
	expoReceipts = 300 // ids in a request; Expo allows 1,000, and its own SDK sends 300
	expoOverhead = 400 // bytes for what Expo adds to a payload, such as the project's name and id
)

// expoErrors has the errors of tickets and receipts. Credentials are those of the token's project and platform,
// so they say nothing about the app's other devices.
var expoErrors = map[string]meaning{
	"DeviceNotRegistered": {gone, ""},
	"MessageRateExceeded": {retry, ""},
	"ExpoError":           {retry, ""},
	"ProviderError":       {retry, ""},
	"MismatchSenderId":    {badToken, "the FCM key and google-services.json of the token's Expo project do not match"},
	"InvalidCredentials":  {badToken, "the token's Expo project has no valid FCM or APNs key"},
}

var expoRequestErrors = map[string]meaning{
	"TOO_MANY_REQUESTS": {retry, ""},
	"UNAUTHORIZED":      {badCredentials, "accessTokenFile is missing, or not valid for the token's Expo project"},
}

func newExpo(s *appSettings) provider {
	const field = "accessTokenFile"
	e, header := s.origin("https://exp.host"), map[string]string{"Accept": "application/json"}
	if s.has(field) {
		token := bytes.TrimSpace(input.Text(s.file(field)))
		if len(token) > maxAppWord || !appWord.Match(token) {
			s.check(field, errors.New("must contain an access token and nothing else"))
		}
		header["Authorization"] = "Bearer " + string(token)
	}
	if s.err != nil {
		return nil
	}
	e.transport.MaxConnsPerHost = expoRequests // a dial goes on after its request has found an idle connection
	return &expo{url: e.url + "/--/api/v2/push/", transport: e.transport, header: header, slots: make(chan struct{}, expoRequests)}
}

var expoToken = regexp.MustCompile(`^(Expo(nent)?PushToken\[[\w:.+/=~-]{1,200}\]|[[:alnum:]]{8}(-[[:alnum:]]{4}){3}-[[:alnum:]]{12})$`)

func (*expo) checkToken(token string) error {
	if !expoToken.MatchString(token) {
		return errors.New("must be an Expo push token: ExponentPushToken[…] around up to 200 characters")
	}
	return nil
}

func expoPayload(token string, p Push) json.RawMessage {
	p = p.fit(func(p Push) int {
		data := pushjson.Marshal(p.data()) // Android gets it as JSON inside a JSON string
		return len(pushjson.Marshal(expoFields(token, p))) + len(pushjson.Marshal(string(data))) - len(data) + expoOverhead
	})
	return pushjson.Marshal(expoFields(token, p))
}

func expoFields(token string, p Push) object {
	how := presentations[p.Urgency]
	if p.OnlyBadge {
		return object{"to": token, "badge": p.Badge, "priority": how.priority, "ttl": p.seconds()}
	}
	m := object{
		"to": token, "title": p.Title, "body": p.Text, "data": p.data(), "badge": p.Badge, "priority": how.priority,
		"sound": p.sound(), "interruptionLevel": how.interruption, "collapseId": p.Tag, "tag": p.Tag, "channelId": p.AndroidChannel,
	}
	if p.Android {
		m["collapseId"] = p.collapseKey() // it is FCM's collapse key there, and only the tag replaces what is shown
		m["badge"] = p.androidCount()     // expo-notifications makes it the notification's number
	}
	if p.Picture != "" {
		m["richContent"], m["mutableContent"] = object{"image": p.Picture}, true
	}
	if p.TTL > 0 {
		m["ttl"] = p.seconds()
	}
	return m.compact()
}

// expoTicket is a ticket or a receipt.
type expoTicket struct {
	Status, ID string
	Details    struct{ Error string }
}

func (t expoTicket) response() response {
	if t.Status == "ok" {
		return response{status: http.StatusOK, ticket: t.ID}
	}
	return reply{status: http.StatusOK}.judge(t.Details.Error, expoErrors)
}

// call posts a request and decodes the response's data. If the whole request fails, it returns why, and for
// tokens of several projects the tokens by project.
func (e *expo) call(ctx context.Context, path string, request, data any) (failure *response, projects map[string][]string) {
	got, err := post(ctx, e.transport, e.url+path, e.header, pushjson.Marshal(request))
	if err != nil {
		return new(unanswered(err)), nil
	}
	var body struct {
		Data   json.RawMessage
		Errors []struct {
			Code    string
			Details json.RawMessage
		}
	}
	_ = json.Unmarshal(got.body, &body) // without a code, the status decides
	switch {
	case len(body.Errors) > 0:
		_ = json.Unmarshal(body.Errors[0].Details, &projects) // other errors have other details
		return new(got.judge(body.Errors[0].Code, expoRequestErrors)), projects
	case got.status != http.StatusOK:
		return new(got.judge("", nil)), nil
	case json.Unmarshal(body.Data, data) != nil:
		return &response{verdict: retry, status: got.status, detail: "the response has no data"}, nil
	}
	return nil, nil
}

// receipts returns what became of accepted pushes, by ticket. A receipt that is not ready, or older than a day,
// is left out. With an error it returns those that it has read so far.
func (e *expo) receipts(ctx context.Context, tickets []string) (map[string]response, error) {
	all := map[string]response{}
	for ids := range slices.Chunk(tickets, expoReceipts) {
		var receipts map[string]expoTicket
		if failure, _ := e.call(ctx, "getReceipts", object{"ids": ids}, &receipts); failure != nil {
			return all, errors.New("reading Expo's receipts: " + failure.detail)
		}
		for id, receipt := range receipts {
			all[id] = receipt.response()
		}
	}
	return all, nil
}

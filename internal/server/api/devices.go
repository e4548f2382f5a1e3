package api

import (
	"cmp"
	"time"

	"herald/auth"
	"herald/internal/channel/mobile"
	"herald/internal/channel/push"
	"herald/internal/login"
	"herald/internal/server/api/module"
	"herald/internal/stream"
)

var metricMobileAttempts = module.NewMetric("mobile_attempts_total", "Attempts to send a mobile push notification, including those that only update a badge. The result is sent, gone (the device is removed), bad_token (the device is kept), refused, retry, bad_credentials (it paused the app), postponed (during a pause) or ticketed (Expo's receipt is counted later, except for a badge).", "app", "result")

// Devices lets apps and backends register phones. browsers is the Sender of channel. logins may be nil.
func Devices(channel *mobile.Channel, browsers *push.Sender, store stream.Sessions, logins *login.Checker) module.Module {
	api, backend := devicesAPI{channel, pushAPI{sender: browsers, sessions: store, logins: logins}}, module.Backend(auth.ScopeSessions)
	return module.Module{
		Routes: []module.Route{
			{Pattern: "POST /devices", Guard: module.User, Handle: api.registerOwn, Confirm: true},
			{Pattern: "DELETE /devices/:id", Guard: module.User, Handle: func(r module.Request) (any, error) { return api.remove(r, r.Principal().UserID) }},
			{Pattern: "GET /users/:user/devices", Guard: backend, Handle: module.OfUser(api.list)},
			{Pattern: "POST /users/:user/devices", Guard: backend, Handle: module.OfUser(api.register), Confirm: true},
			{
				Pattern: "DELETE /users/:user/devices", Guard: backend, Handle: module.OfUser(api.removeAll),
				Advice: "to remove one device, use DELETE /users/:user/devices/:id with an id from GET /users/:user/devices",
			},
			{Pattern: "DELETE /users/:user/devices/:id", Guard: backend, Handle: module.OfUser(api.remove)},
		},
		Erase: channel.Erase, EraseStage: module.Sources, Forget: channel.Forget,
		Metrics: func(m module.Metrics) {
			for app, results := range channel.Attempts() {
				module.CountEach(m, metricMobileAttempts, results, app)
			}
		},
	}
}

type devicesAPI struct {
	channel *mobile.Channel
	logins  pushAPI
}

func (a devicesAPI) registerOwn(r module.Request) (any, error) {
	d, err := parseBody(r, a.channel.ParseDevice)
	if err != nil {
		return nil, err
	}
	d.Login = a.logins.login(r)
	err = a.channel.Register(r.Context(), r.Principal().UserID, d)
	remove := func() error {
		_, err := a.channel.Remove(r.Context(), r.Principal().UserID, d.ID())
		return err
	}
	return map[string]string{"id": d.ID()}, cmp.Or(a.logins.confirmLogin(r, remove), err) // after an error it may be stored too
}

// register stores a device that belongs to no session, like one that was registered with a token.
func (a devicesAPI) register(r module.Request, userID string) (any, error) {
	d, err := parseBody(r, a.channel.ParseDevice)
	if err != nil {
		return nil, err
	}
	d.Login.Token = true
	return struct {
		ID string `json:"id"`
		warned
	}{d.ID(), warnOfUser(userID)}, a.channel.Register(r.Context(), userID, d)
}

// deviceBody is a device without its token, which is a secret.
type deviceBody struct {
	ID        string    `json:"id"`
	App       string    `json:"app"`
	Locale    string    `json:"locale"`
	Platform  string    `json:"platform,omitempty"`
	RenewedAt time.Time `json:"renewedAt"`
	Suspended bool      `json:"suspended,omitempty"`
}

func (a devicesAPI) list(r module.Request, userID string) (any, error) {
	list, err := a.channel.Devices(r.Context(), userID)
	out := make([]deviceBody, len(list))
	for i, d := range list {
		out[i] = deviceBody{d.ID(), d.App, d.Locale, d.Platform, time.UnixMilli(d.At).UTC(), d.Suspended}
	}
	return map[string]any{"devices": out}, err
}

func (a devicesAPI) removeAll(r module.Request, userID string) (any, error) {
	list, err := a.channel.Devices(r.Context(), userID)
	if err != nil {
		return nil, err
	}
	return removedBody{len(list)}, a.channel.Erase(r.Context(), userID)
}

var errNoDevice = &module.Problem{Status: 404, Code: "not_found", Detail: "the user has no device with this id"}

func (a devicesAPI) remove(r module.Request, userID string) (any, error) {
	id, err := r.Param("id")
	if err != nil {
		return nil, err
	}
	removed, err := a.channel.Remove(r.Context(), userID, id)
	if err == nil && !removed {
		err = errNoDevice
	}
	return removedBody{1}, err
}

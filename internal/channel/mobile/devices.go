package mobile

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"

	"herald/internal/channel/push"
	"herald/internal/notify"
	"herald/internal/notify/translation"
)

// Device is a phone's registration. Endpoint is its token, which is a secret.
type Device = push.Subscription

// The values of Device.Platform. It is empty if the app has not said.
const platformIOS, platformAndroid = "ios", "android"

// ParseDevice reads {"app":…,"token":…,"locale":…,"platform":…}. An error is a *notify.FieldError, and repeats no
// value.
func (c *Channel) ParseDevice(body []byte) (d Device, _ error) {
	fields, seen := map[string]*string{"app": &d.App, "token": &d.Endpoint, "locale": &d.Locale, "platform": &d.Platform}, map[string]bool{}
	err := notify.Members(body, func(name string, value []byte) error {
		switch field := fields[name]; {
		case field == nil:
			return &notify.FieldError{Field: cut([]rune(name), 20), Problem: "is unknown: a device has app, token, locale and platform"}
		case seen[name]:
			return &notify.FieldError{Field: name, Problem: "appears twice"}
		case json.Unmarshal(value, field) != nil:
			return &notify.FieldError{Field: name, Problem: "must be a string"}
		}
		seen[name] = true
		return nil
	})
	if err != nil {
		invalid, _ := errors.AsType[*notify.FieldError](err)
		return Device{}, cmp.Or(invalid, &notify.FieldError{Problem: "must be a JSON object with app and token"})
	}
	a := c.apps.Load().byName[d.App]
	switch {
	case d.App == "":
		return Device{}, &notify.FieldError{Field: "app", Problem: "is required"}
	case a == nil:
		return Device{}, &notify.FieldError{Field: "app", Problem: "must name an app of HERALD_MOBILE_APPS_FILE"}
	case d.Endpoint == "":
		return Device{}, &notify.FieldError{Field: "token", Problem: "is required"}
	case d.Platform != "" && d.Platform != platformIOS && d.Platform != platformAndroid:
		return Device{}, &notify.FieldError{Field: "platform", Problem: `must be "ios" or "android"`}
	case d.Platform == platformAndroid && a.service == "apns":
		return Device{}, &notify.FieldError{Field: "platform", Problem: `must be "ios", because the app's provider is apns`}
	}
	if err := a.checkToken(d.Endpoint); err != nil {
		return Device{}, &notify.FieldError{Field: "token", Problem: err.Error()}
	}
	if d.Locale, err = translation.ParseLocale(d.Locale); err != nil {
		return Device{}, &notify.FieldError{Field: "locale", Problem: err.Error()}
	}
	if a.service == "apns" { // hex digits in either case are the same token
		d.Endpoint, d.Platform = strings.ToLower(d.Endpoint), platformIOS
	}
	return d, nil
}

// Register stores or renews a device, and takes its token from any other user. Like the methods below, it fails
// with redisx.ErrUnavailable.
func (c *Channel) Register(ctx context.Context, userID string, d Device) error {
	return c.devices.Put(ctx, userID, d)
}

// Devices returns a user's devices, the most recently renewed first.
func (c *Channel) Devices(ctx context.Context, userID string) ([]Device, error) {
	list, err := c.devices.List(ctx, userID)
	for i, d := range list {
		if a := c.apps.Load().byName[d.App]; a != nil && a.service == "apns" { // release 0.4.0 stores no platform
			list[i].Platform = platformIOS
		}
	}
	return list, err
}

// Remove reports whether the user had the device.
func (c *Channel) Remove(ctx context.Context, userID, id string) (bool, error) {
	n, err := c.devices.Remove(ctx, userID, id)
	return n > 0, err
}

// Erase removes a user's devices.
func (c *Channel) Erase(ctx context.Context, userID string) error {
	return c.devices.Erase(ctx, userID)
}

package sdk

import (
	"context"
	"time"
)

// DeviceRegistration is a device to register for mobile push.
type DeviceRegistration struct {
	// The name of your app in HERALD_MOBILE_APPS_FILE.
	App string `json:"app"`

	// The device's push token from FCM, APNs or Expo.
	Token string `json:"token"`

	// The device's language, which selects a message's translation.
	Locale string `json:"locale,omitzero"`

	// Either "ios" or "android". Herald keeps the app's badge in step with the inbox only on iOS.
	// You don't have to set it for APNs.
	Platform string `json:"platform,omitzero"`
}

// Device is a device that is registered for mobile push. Herald never returns its token.
type Device struct {
	// The device's ID.
	ID string `json:"id"`

	// The name of your app in HERALD_MOBILE_APPS_FILE.
	App string `json:"app"`

	// The device's language.
	Locale string `json:"locale,omitzero"`

	// Either "ios" or "android", if the platform is known.
	Platform string `json:"platform,omitzero"`

	// When the device was last registered.
	RenewedAt time.Time `json:"renewedAt"`

	// Whether the device gets no push notifications because Herald can't confirm that its user is
	// still logged in.
	Suspended bool `json:"suspended,omitzero"`
}

// RegisterDevice registers a user's device for mobile push, or renews its registration.
//
// A token belongs to one user, so anyone else who had registered it loses it. A user can have ten
// devices, and another one replaces the oldest.
//
// It returns the device's ID.
//
// The API key needs the scope "sessions".
func (c *Client) RegisterDevice(ctx context.Context, userID string, d DeviceRegistration) (string, error) {
	response, err := call[struct{ ID string }](ctx, c, to("POST", "users", userID, "devices"), d)
	return response.ID, err
}

// ListDevices lists the devices that a user has registered for mobile push.
//
// It returns the devices without their tokens, the most recently renewed first.
//
// The API key needs the scope "sessions".
func (c *Client) ListDevices(ctx context.Context, userID string) ([]Device, error) {
	response, err := call[struct{ Devices []Device }](ctx, c, to("GET", "users", userID, "devices"), nil)
	return response.Devices, err
}

// RemoveDevice removes one device, so that it gets no more push notifications.
//
// id is the device's ID, from [Client.RegisterDevice] or [Client.ListDevices].
//
// The API key needs the scope "sessions".
func (c *Client) RemoveDevice(ctx context.Context, userID, id string) error {
	return c.do(ctx, to("DELETE", "users", userID, "devices", id), nil)
}

// RemoveDevices removes all the devices that a user has registered for mobile push.
//
// It returns the number of devices that were removed.
//
// The API key needs the scope "sessions".
func (c *Client) RemoveDevices(ctx context.Context, userID string) (int, error) {
	response, err := call[struct{ Removed int }](ctx, c, to("DELETE", "users", userID, "devices"), nil)
	return response.Removed, err
}

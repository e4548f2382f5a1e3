package sdk

import (
	"context"
	"net/url"
	"time"
)

// Preferences is a user's choices about which notifications they get, and how.
//
// Several fields use kind patterns. A pattern is a kind, or a prefix followed by "*", such as
// "comment.*".
type Preferences struct {
	// The kind patterns that the user doesn't want at all.
	Muted []string `json:"muted,omitzero"`

	// Turns channels on or off, by kind pattern and then by channel: "inbox", "email", "webpush",
	// "mobile", "webhook" or a custom channel's name.
	Channels map[string]map[string]bool `json:"channels,omitzero"`

	// The time of day when the user doesn't want to be disturbed. A workspace's preferences can't
	// have it.
	QuietHours *QuietHours `json:"quietHours,omitzero"`

	// The kinds in the kinds file. This field is read-only.
	Kinds []Kind `json:"kinds,omitzero"`

	// Probable mistakes in the preferences that you have just saved. This field is read-only.
	Warnings []string `json:"warnings,omitempty"`

	// How often the user gets email, by kind pattern: "immediate", "daily", "weekly", or an interval
	// from "1m" to "12h". If you leave it nil, [Client.SetPreferences] keeps the stored value.
	EmailSchedule map[string]string `json:"emailSchedule,omitzero"`

	// The time of daily and weekly digests, in the user's time zone. The default is "09:00". If
	// you leave it empty, [Client.SetPreferences] keeps the stored value. A workspace's preferences
	// can't have it.
	DigestAt string `json:"digestAt,omitzero"`

	// The time zone of the user's digests and paused days, if neither their contact nor their quiet
	// hours have one. If you leave it empty, [Client.SetPreferences] keeps the stored value. A
	// workspace's preferences can't have it.
	Timezone string `json:"timezone,omitzero"`

	// When the user's pause ends. Until then, pages stay silent, email waits, and push notifications
	// are skipped. A past time resumes. If you leave it zero, [Client.SetPreferences] keeps the
	// stored value. A workspace's preferences can't have it.
	PausedUntil time.Time `json:"pausedUntil,omitzero"`

	// Up to six weekdays, from "mon" to "sun", on which email waits and push notifications are
	// skipped. If you leave it nil, [Client.SetPreferences] keeps the stored value. A workspace's
	// preferences can't have it.
	PausedDays []string `json:"pausedDays,omitzero"`

	// The custom channels on which your app can reach the user, by name. If you leave it nil,
	// [Client.SetPreferences] keeps the stored value. A workspace's preferences can't have it.
	Linked map[string]ChannelLink `json:"linked,omitzero"`

	// The kind patterns that the user has unsubscribed from. Their email stays off until the user
	// turns it on, or you resubscribe them. This field is read-only.
	Unsubscribed []string `json:"unsubscribed,omitzero"`
}

// ChannelLink is the record that your app can reach a user on a custom channel.
type ChannelLink struct {
	// The language of the user's messages on this channel, such as "de". The default is the
	// contact's language.
	Locale string `json:"locale,omitzero"`
}

// QuietHours is a daily period in which a user's email and push notifications wait.
type QuietHours struct {
	// The time of day when the period starts, such as "22:00".
	From string `json:"from"`

	// The time of day when the period ends, such as "07:00". For the whole day, use "00:00" to
	// "24:00".
	To string `json:"to"`

	// A time zone such as "Europe/Berlin", or an offset. The default is the user's time zone. If
	// Herald knows none, it is required.
	Timezone string `json:"timezone,omitzero"`
}

// Kind is a kind's settings in the kinds file, HERALD_KINDS_FILE.
type Kind struct {
	// The kind, or a prefix followed by "*".
	Kind string `json:"kind"`

	// The name that users see: a string, or a map from language tags to strings.
	Label any `json:"label,omitzero"`

	// Whether users are prevented from muting the kind or turning it off in their inbox.
	Locked bool `json:"locked,omitzero"`

	// Whether each channel is on for users who haven't made a choice.
	Default map[string]bool `json:"default,omitzero"`

	// Other channels that users can't turn off for the kind.
	LockedChannels []string `json:"lockedChannels,omitzero"`

	// Whether the kind also reaches users who have muted its resource.
	IgnoreMutes bool `json:"ignoreMutes,omitzero"`

	// What the Unsubscribe button of an email client does: "thing" mutes the resource, and "entry"
	// stops this kind's email.
	OneClick string `json:"oneClick,omitzero"`

	// The only channels that the preferences panel offers for the kind.
	Channels []string `json:"channels,omitzero"`

	// Whether the kind is only ever emailed, so that the preferences panel has no Inbox checkbox for
	// it.
	EmailOnly bool `json:"emailOnly,omitzero"`
}

// GetPreferences gets a user's general preferences, which apply in every workspace.
//
// It returns the stored preferences, together with the kinds from the kinds file.
//
// The API key needs the scope "publish".
func (c *Client) GetPreferences(ctx context.Context, userID string) (Preferences, error) {
	return call[Preferences](ctx, c, to("GET", "users", userID, "preferences"), nil)
}

// SetPreferences replaces a user's general preferences.
//
// The user's unsubscribes stay in force. The switches, muted kinds and quiet hours that the user
// has set stay if you leave them out. So do EmailSchedule, DigestAt, Timezone, PausedUntil,
// PausedDays and Linked. To change only some preferences, use [Client.UpdatePreferences].
//
// It returns the preferences as they are now stored.
//
// The API key needs the scope "publish".
func (c *Client) SetPreferences(ctx context.Context, userID string, p Preferences) (Preferences, error) {
	return call[Preferences](ctx, c, to("PUT", "users", userID, "preferences"), p)
}

// UpdatePreferences changes some of a user's general preferences, and keeps the rest.
//
// patch is a JSON merge patch with the preferences to change. A value of nil removes a field, and
// "muted" is replaced as a whole.
//
// It returns the preferences as they are now stored.
//
// The API key needs the scope "publish".
func (c *Client) UpdatePreferences(ctx context.Context, userID string, patch map[string]any) (Preferences, error) {
	return call[Preferences](ctx, c, to("PATCH", "users", userID, "preferences"), patch)
}

// PreferenceOptions is the set of choices that a preferences page can offer a user.
type PreferenceOptions struct {
	// The channels for which the user gets switches. Custom channels come last, and are listed only
	// if the user is linked to them or they have "everyone".
	Channels []string `json:"channels"`

	// The names that users see, for each channel that has a label: a string, or a map from language
	// tags to strings.
	Labels map[string]any `json:"labels,omitzero"`

	// The available email schedules. The schedule "weekly" needs a retention period of at least two
	// weeks.
	Schedules []string `json:"schedules"`

	// The time zone of the user's digests.
	Timezone string `json:"timezone"`

	// Where that time zone is stored: "contact", "quietHours" or "timezone". With "default", none is
	// stored.
	TimezoneSource string `json:"timezoneSource,omitzero"`

	// The intervals that you can offer as email schedules, such as "1h".
	Intervals []string `json:"intervals,omitzero"`

	// The workspace's name, if it is registered and the user has a notification in it.
	WorkspaceName string `json:"workspaceName,omitzero"`

	// Why email can't reach the user: "missing" or "suppressed". It isn't set if email can reach
	// them.
	Address string `json:"address,omitzero"`

	// The kind patterns whose "immediate" schedule only exempts them from a broader pattern's
	// schedule. The digest in their fallback still applies.
	AsPublished []string `json:"asPublished,omitzero"`

	// How far ahead a pause may end, in seconds. It is set only for the general preferences.
	LongestPause int `json:"longestPause,omitzero"`

	// How long a pause holds an email before Herald sends a summary, in seconds. It is set only for
	// the general preferences.
	PauseSummaryEvery int `json:"pauseSummaryEvery,omitzero"`

	// The number of browsers in which the user has subscribed to Web Push. It is set only for the
	// general preferences.
	Browsers int `json:"browsers,omitzero"`

	// Up to 50 workspaces in which the user has turned off email. It is set only for the general
	// preferences.
	WorkspacesOff []WorkspaceOff `json:"workspacesOff,omitzero"`

	// Up to 50 workspaces for which the user has separate preferences. It is set only for the
	// general preferences.
	WorkspacesChanged []WorkspaceChanged `json:"workspacesChanged,omitzero"`
}

// WorkspaceChanged is a workspace for which a user has separate preferences.
type WorkspaceChanged struct {
	// The workspace's ID.
	ID string `json:"id"`

	// The workspace's name, if it is registered and the user has a notification in it.
	Name string `json:"name,omitzero"`

	// The distinct values in EmailSchedule.
	Schedules []string `json:"schedules,omitzero"`

	// Whether the workspace's preferences have Muted or Channels.
	Switches bool `json:"switches,omitzero"`

	// The user's email schedules in this workspace, by kind pattern.
	EmailSchedule map[string]string `json:"emailSchedule,omitzero"`
}

// WorkspaceOff is a workspace in which a user has turned off email.
type WorkspaceOff struct {
	// The workspace's ID.
	ID string `json:"id"`

	// The workspace's name, if it is registered and the user has a notification in it.
	Name string `json:"name,omitzero"`

	// Whether email is off for only some kinds.
	Partly bool `json:"partly,omitzero"`
}

// OptionsFilter is a selection of preferences for [Client.GetPreferenceOptions].
type OptionsFilter struct {
	// Gets the choices for this workspace's preferences. The default is the general preferences.
	Workspace string
}

// GetPreferenceOptions gets what you need to build your own preferences page for a user, such as
// the available channels and email schedules.
//
// It returns the choices that the page can offer.
//
// The API key needs the scope "publish".
func (c *Client) GetPreferenceOptions(ctx context.Context, userID string, f OptionsFilter) (PreferenceOptions, error) {
	r := to("GET", "users", userID, "preferences")
	if f.Workspace != "" {
		r = toWorkspacePreferences("GET", userID, f.Workspace)
	}
	r.query = url.Values{"include": {"options"}}

	response, err := call[struct{ Options PreferenceOptions }](ctx, c, r, nil)

	return response.Options, err
}

// InvalidatePreferences clears the preferences that Herald has cached for a user from
// HERALD_RECIPIENTS_URL.
//
// If your app stores preferences itself, call this whenever they change.
//
// The API key needs the scope "publish".
func (c *Client) InvalidatePreferences(ctx context.Context, userID string) error {
	return c.do(ctx, to("DELETE", "users", userID, "preferences", "cache"), nil)
}

// Contact is a user's email address, language and time zone.
type Contact struct {
	// The email address.
	Email string `json:"email"`

	// The language of the user's emails, such as "de" or "pt-BR".
	Locale string `json:"locale,omitzero"`

	// The time zone for times in emails, such as "Europe/Berlin". The default is the time zone of
	// the user's quiet hours, or UTC.
	Timezone string `json:"timezone,omitzero"`

	// Set by [Client.GetContact] while the address is suppressed after a bounce.
	// [Client.SetContact] ignores it.
	Bounced *Bounce `json:"bounced,omitzero"`
}

// Bounce is the reason why Herald has stopped sending email to an address.
type Bounce struct {
	// When the 30 days of suppression began, in Unix milliseconds.
	At int64 `json:"at"`

	// The reason for the bounce, with email addresses masked.
	Detail string `json:"detail"`
}

// GetContact gets a user's contact: their email address, language and time zone.
//
// The call fails with the code "not_found" if the user has no contact.
//
// It returns the stored contact.
//
// The API key needs the scope "publish".
func (c *Client) GetContact(ctx context.Context, userID string) (Contact, error) {
	return call[Contact](ctx, c, to("GET", "users", userID, "contact"), nil)
}

// SetContact saves a user's contact: their email address, language and time zone. It replaces any
// earlier contact.
//
// Herald doesn't verify the address. If the previous address had bounced, saving a different one
// ends the suppression.
//
// It returns the stored contact.
//
// The API key needs the scope "publish".
func (c *Client) SetContact(ctx context.Context, userID string, contact Contact) (Contact, error) {
	return call[Contact](ctx, c, to("PUT", "users", userID, "contact"), contact)
}

// DeleteContact deletes a user's contact, so that Herald no longer has an email address for them.
//
// The API key needs the scope "publish".
func (c *Client) DeleteContact(ctx context.Context, userID string) error {
	return c.do(ctx, to("DELETE", "users", userID, "contact"), nil)
}

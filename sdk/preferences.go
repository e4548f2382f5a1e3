package sdk

import (
	"context"
	"net/url"
)

// Preferences say what a user wants to get.
type Preferences struct {
	Muted      []string                   `json:"muted,omitzero"`
	Channels   map[string]map[string]bool `json:"channels,omitzero"` // by kind pattern and channel
	QuietHours *QuietHours                `json:"quietHours,omitzero"`
	Kinds      []Kind                     `json:"kinds,omitzero"`     // the catalogue; writes ignore it
	Warnings   []string                   `json:"warnings,omitempty"` // in the result of a write, which ignores it

	// SetPreferences keeps a nil EmailSchedule and an empty DigestAt as they are stored. UpdatePreferences can remove them.
	EmailSchedule map[string]string `json:"emailSchedule,omitzero"` // by kind pattern: "immediate", "daily" or "weekly"
	DigestAt      string            `json:"digestAt,omitzero"`      // in the contact's time zone; default "09:00"

	Unsubscribed []string `json:"unsubscribed,omitzero"` // patterns whose e-mail stays off until turned on by name; writes ignore it
}

// QuietHours are between two times of day, such as "22:00".
type QuietHours struct {
	From     string `json:"from"`
	To       string `json:"to"`
	Timezone string `json:"timezone,omitzero"`
}

// Kind is an entry of HERALD_KINDS_FILE.
type Kind struct {
	Kind    string          `json:"kind"`
	Label   any             `json:"label,omitzero"` // a string, or a map[string]any by language
	Locked  bool            `json:"locked,omitzero"`
	Default map[string]bool `json:"default,omitzero"`

	LockedChannels []string `json:"lockedChannels,omitzero"` // further channels that users cannot turn off
	IgnoreMutes    bool     `json:"ignoreMutes,omitzero"`    // it reaches users who have muted its thing
	OneClick       string   `json:"oneClick,omitzero"`       // "thing" or "entry": what a mail program's Unsubscribe stops
	Channels       []string `json:"channels,omitzero"`       // the only ones that a settings page offers for it
}

// GetPreferences returns a user's stored preferences.
func (c *Client) GetPreferences(ctx context.Context, userID string) (Preferences, error) {
	return call[Preferences](ctx, c, to("GET", "users", userID, "preferences"), nil)
}

// SetPreferences replaces a user's stored preferences, except for unsubscribes and a schedule that p leaves out.
func (c *Client) SetPreferences(ctx context.Context, userID string, p Preferences) (Preferences, error) {
	return call[Preferences](ctx, c, to("PUT", "users", userID, "preferences"), p)
}

// UpdatePreferences applies a JSON merge patch, in which nil removes a field.
func (c *Client) UpdatePreferences(ctx context.Context, userID string, patch map[string]any) (Preferences, error) {
	return call[Preferences](ctx, c, to("PATCH", "users", userID, "preferences"), patch)
}

// PreferenceOptions are what a settings page can offer a user.
type PreferenceOptions struct {
	Channels      []string `json:"channels"`
	Schedules     []string `json:"schedules"`              // for Preferences.EmailSchedule
	Timezone      string   `json:"timezone"`               // of the user's digests
	WorkspaceName string   `json:"workspaceName,omitzero"` // if it is registered, and the user has a notification in it
	Address       string   `json:"address,omitzero"`       // "missing" or "suppressed", if e-mail cannot reach the user

	// AsPublished has the patterns whose "immediate" in EmailSchedule only exempts them from a wider schedule.
	AsPublished []string `json:"asPublished,omitzero"`

	// Only without a workspace.
	Browsers      int            `json:"browsers,omitzero"`      // that have subscribed to Web Push
	WorkspacesOff []WorkspaceOff `json:"workspacesOff,omitzero"` // up to 50

	WorkspacesChanged []WorkspaceChanged `json:"workspacesChanged,omitzero"` // up to 50
}

// WorkspaceChanged is a workspace for which a user has preferences.
type WorkspaceChanged struct {
	ID        string   `json:"id"`
	Name      string   `json:"name,omitzero"`      // if it is registered, and the user has a notification in it
	Schedules []string `json:"schedules,omitzero"` // the distinct values of its EmailSchedule
	Switches  bool     `json:"switches,omitzero"`  // it has Muted or Channels

	EmailSchedule map[string]string `json:"emailSchedule,omitzero"` // Schedules by pattern
}

// WorkspaceOff is a workspace whose preferences turn a user's e-mail off.
type WorkspaceOff struct {
	ID     string `json:"id"`
	Name   string `json:"name,omitzero"`   // if it is registered, and the user has a notification in it
	Partly bool   `json:"partly,omitzero"` // only for some kinds
}

// OptionsFilter selects the page of GetPreferenceOptions.
type OptionsFilter struct {
	Workspace string // "" for the general preferences
}

// GetPreferenceOptions returns what a settings page can offer a user.
func (c *Client) GetPreferenceOptions(ctx context.Context, userID string, f OptionsFilter) (PreferenceOptions, error) {
	r := to("GET", "users", userID, "preferences")
	if f.Workspace != "" {
		r = toWorkspacePreferences("GET", userID, f.Workspace)
	}
	r.query = url.Values{"include": {"options"}}

	response, err := call[struct{ Options PreferenceOptions }](ctx, c, r, nil)

	return response.Options, err
}

// InvalidatePreferences invalidates what the gateway has cached from HERALD_RECIPIENTS_URL.
func (c *Client) InvalidatePreferences(ctx context.Context, userID string) error {
	return c.do(ctx, to("DELETE", "users", userID, "preferences", "cache"), nil)
}

// Contact is where a user gets e-mail.
type Contact struct {
	Email    string `json:"email"`
	Locale   string `json:"locale,omitzero"`
	Timezone string `json:"timezone,omitzero"` // of the times in e-mail, such as "Europe/Berlin"

	Bounced *Bounce `json:"bounced,omitzero"` // set by GetContact while the address is suppressed; SetContact ignores it
}

// Bounce says since when and why an address is suppressed.
type Bounce struct {
	At     int64  `json:"at"` // Unix ms
	Detail string `json:"detail"`
}

// GetContact returns a user's e-mail address.
func (c *Client) GetContact(ctx context.Context, userID string) (Contact, error) {
	return call[Contact](ctx, c, to("GET", "users", userID, "contact"), nil)
}

// SetContact stores a user's e-mail address.
func (c *Client) SetContact(ctx context.Context, userID string, contact Contact) (Contact, error) {
	return call[Contact](ctx, c, to("PUT", "users", userID, "contact"), contact)
}

// DeleteContact removes a user's e-mail address.
func (c *Client) DeleteContact(ctx context.Context, userID string) error {
	return c.do(ctx, to("DELETE", "users", userID, "contact"), nil)
}

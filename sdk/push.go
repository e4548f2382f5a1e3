package sdk

// PushOptions is the "push" field of a message, which has options for its push notifications.
// Herald leaves out invalid values, and returns a warning.
type PushOptions struct {
	// Your own strings, numbers and booleans, up to 1,024 bytes as JSON. Your app receives them as
	// strings, in mobile push and Web Push. Some keys, such as "id" and "url", are reserved.
	Data map[string]any `json:"data,omitempty"`

	// The name of the sound file that iOS plays, or false for silence.
	Sound any `json:"sound,omitempty"`

	// The ID of a notification channel that your Android app has created.
	AndroidChannel string `json:"androidChannel,omitzero"`
}

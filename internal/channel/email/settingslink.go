package email

import (
	"net/url"

	"herald/internal/delivery/display"
)

// SettingsURL returns where a reader finds her notification settings: in the workspace's app, or else in the
// deployment's, which is Options.ConfiguredAppURL. The workspace may be zero, and app nil. Without either URL it
// returns "", because a guess could lead to the gateway instead of the app.
func SettingsURL(w Workspace, app *url.URL) string {
	if own := display.URL(w.AppURL, nil); own != "" {
		return own
	}
	if app == nil {
		return ""
	}

	return app.String()
}

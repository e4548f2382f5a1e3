package email

import (
	"net/url"
	"strings"

	"herald/internal/delivery/display"
)

// settingsMarker makes the page's <herald-inbox> open its settings (web/inbox/settings-link.js).
const settingsMarker = "#herald-settings"

// AppURL returns the address of the workspace's app, or else of the deployment's, which is Options.ConfiguredAppURL.
// The workspace may be zero, and app nil. Without either URL it returns "", because a guess could lead to the gateway
// instead of the app.
func AppURL(w Workspace, app *url.URL) string {
	if own := display.URL(w.AppURL, nil); own != "" {
		return own
	}
	if app == nil {
		return ""
	}

	return app.String()
}

// settingsURL returns where a reader finds her notification settings, given the result of AppURL. An app that has a
// fragment of its own may route by it, so its URL stays as it is.
func settingsURL(app string) string {
	if app == "" || strings.Contains(app, "#") {
		return app
	}

	return app + settingsMarker
}

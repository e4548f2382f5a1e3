package site

import (
	"net/http"

	"herald/internal/testing/await"
)

const pauseSetting = "HERALD_SENDING=paused"

// Pause restarts the nodes with sending paused. Until Resume, Settle does not wait for the channels' queues.
func (s *Site) Pause() { s.restartWith(pauseSetting) }

// LimitEmail restarts the nodes with an email rate such as "2/10m". Until Resume, Settle does not wait for queued
// emails.
func (s *Site) LimitEmail(rate string) { s.restartWith("HERALD_EMAIL_RATE=" + rate) }

// Hold pauses sending through the API. Until Release, Settle does not wait for the channels' queues.
func (s *Site) Hold() { s.setHeld("/sending/pause", true) }

// Release resumes the channels that Hold paused.
func (s *Site) Release() { s.setHeld("/sending/resume", false) }

func (s *Site) setHeld(path string, held bool) {
	s.t.Helper()

	await.True(s.t, path, func() bool { return s.Backend("POST", path, "").Status == http.StatusOK })
	s.held = held
}

// Resume restarts the nodes without the setting that Pause or LimitEmail added.
func (s *Site) Resume() { s.restartWith("") }

func (s *Site) restartWith(setting string) {
	s.sendSetting = setting
	s.Restart()
}

// holds reports whether Pause, LimitEmail or Hold keeps the channel's messages in their queue.
func (s *Site) holds(channel string) bool {
	return s.held || s.sendSetting == pauseSetting || (s.sendSetting != "" && channel == "email")
}

package site

const pauseSetting = "HERALD_SENDING=paused"

// Pause restarts the nodes with sending paused. Until Resume, Settle does not wait for the channels' queues.
func (s *Site) Pause() { s.restartWith(pauseSetting) }

// LimitEmail restarts the nodes with a rate such as "2/10m". Until Resume, Settle does not wait for queued e-mail.
func (s *Site) LimitEmail(rate string) { s.restartWith("HERALD_EMAIL_RATE=" + rate) }

// Resume restarts the nodes without the setting of Pause or LimitEmail.
func (s *Site) Resume() { s.restartWith("") }

func (s *Site) restartWith(setting string) {
	s.hold = setting
	s.Restart()
}

// holds reports whether a setting keeps the channel's messages in its queue.
func (s *Site) holds(channel string) bool {
	return s.hold == pauseSetting || (s.hold != "" && channel == "email")
}

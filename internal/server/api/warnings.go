package api

import "herald/internal/recipients/topics"

// warned is part of the response to a write for a user.
type warned struct {
	Warnings []string `json:"warnings,omitempty"`
}

// warnOfUser returns what a publish would say about a user id, and more.
func warnOfUser(userID string, more ...string) warned {
	return warned{append(topics.Doubts("the user id", userID), more...)}
}

// deleted returns the response to a deletion.
func deleted(warnings ...string) any {
	return struct {
		Deleted bool `json:"deleted"`
		warned
	}{true, warned{warnings}}
}

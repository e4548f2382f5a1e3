// Package digests is best read starting with digests.go, which stores the digest windows. A window collects the
// notifications that will be sent as one message, and lane.go defines which of a user's notifications may share one.
package digests

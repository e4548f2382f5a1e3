// Package fallback is best read starting with handle.go, which handles the fallbacks that are due. send.go carries out
// each channel's decision to send, wait or skip. message.go queues or sends one message, and record.go stores the
// outcome.
package fallback

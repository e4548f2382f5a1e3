// Package via is best read starting with via.go, which has the registry of channels. builtin.go declares the channels
// that are always present, and custom.go declares those from the channels file.
package via

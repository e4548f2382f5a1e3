// Package membership is best read starting with membership.go, which has the heartbeats. ask.go sends a question to
// all nodes, and abilities.go finds out whether all of them support a feature.
package membership

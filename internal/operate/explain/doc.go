// Package explain is best read starting with timeline.go. facts.go loads the data from Redis, channel.go derives each
// channel's state from it, and forecast.go describes the messages that are still pending.
package explain

// Package publishing is best read starting with publishing.go, which has the steps that every published notification
// goes through.
package publishing

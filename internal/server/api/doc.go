// Package api has the features' routes, metrics and erase steps, in a file per feature. Each function
// takes the parts that a feature consists of and returns its module. internal/app builds those parts from
// the settings; server.New and admin.New take them from their Deps.
//
// Routes that need the connection or the server's state are in package server; see internal/server/routes.go.
package api

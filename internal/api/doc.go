// Package api has the modules of the features that server.Deps and admin.Deps name: their routes,
// metrics, workers and erasure. They are here so that server.New and admin.New can use them without
// internal/app, which constructs each feature and adds what depends on the settings.
//
// A new feature needs nothing here.
package api

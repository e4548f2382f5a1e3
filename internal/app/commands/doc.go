// Package commands implements the subcommands that work on a deployment's settings and data without a running gateway:
// doctor, export, import, trim, copy and explain. cmd/gateway handles their flags, files and output, and
// package app has the settings. Read doctor.go first.
package commands

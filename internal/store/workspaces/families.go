package workspaces

import "herald/internal/redis/family"

// Family is exported in a form of its own (package backup).
var Family = family.Declare(family.Family{
	Name: "workspace:{name}:look1", Type: family.String, Ends: family.AtErasure, Exported: true,
	Doc: "JSON: a [registered workspace](workspaces.md); `name` is encoded like `id`",
})

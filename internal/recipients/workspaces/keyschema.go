package workspaces

import "herald/internal/redis/keyschema"

// Family has its own format in export files (see package backup).
var Family = keyschema.Declare(keyschema.Family{
	Name: "workspace:{name}:look1", Type: keyschema.String, Ends: keyschema.AtErasure, Exported: true, Repaired: true,
	Doc: "JSON: a [registered workspace](workspaces.md); `name` is encoded like `id`",
})

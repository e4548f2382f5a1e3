package foreign

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"strings"

	"herald/internal/base/input"
)

// From version 11.2, @fastify/session keeps a session's key when it regenerates the session, and changes a generation
// in its JSON instead. The signed ID names both, so an ID of an earlier generation must not find the session.

const (
	fastifyIDPrefix = "@fastify/session:v1."
	fastifyMetadata = "__fastifySessionMetadata"
)

// splitID returns the part of a session's key after the prefix, and the generation that the ID is valid for. For any
// other program's ID, both are the ID itself.
func splitID(id string) (name, generation string) {
	encoded, ok := strings.CutPrefix(id, fastifyIDPrefix)
	if !ok {
		return id, id
	}

	var parts []string

	text, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || json.Unmarshal(text, &parts) != nil || len(parts) != 2 {
		return id, id
	}

	return parts[0], parts[1]
}

// generationIn returns the generation in a session's JSON, or "".
func generationIn(value []byte) (generation string) {
	if bytes.Contains(value, []byte(fastifyMetadata)) {
		_ = json.Unmarshal(input.Field(value, []string{fastifyMetadata, "generation"}), &generation) // stays "" if it is missing
	}

	return generation
}

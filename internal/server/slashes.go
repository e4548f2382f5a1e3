package server

import (
	"slices"
	"strings"

	"github.com/gofiber/fiber/v2"
)

// workspacePathPrefix precedes a workspace's id in a path. The application chooses workspace ids, so they may contain
// slashes. No other route that browsers call has an application-chosen id in its path.
const workspacePathPrefix = "/preferences/workspaces/"

var errDecodedPath = &problem{
	status: 404, code: errNotFound.code,
	detail: errNotFound.detail + "; encode the slashes in a workspace's id as %2F, and let the proxy pass the path on without decoding it",
}

// restoreSlashes encodes the slashes in a workspace's id again, because a proxy that strips a path prefix may have
// decoded them. It repairs only paths with workspacePathPrefix. On other routes, the repair could make a DELETE with a
// mistyped path succeed.
func restoreSlashes(c *fiber.Ctx) error {
	route, id, _ := strings.Cut(c.Path(), workspacePathPrefix)
	if !strings.Contains(id, "/") || slices.Contains(strings.Split(id, "/"), "") {
		return c.Next()
	}

	// A proxy that decodes slashes also merges repeated ones, so the id gid://app/7 arrives as gid:/app/7. Reject such
	// an id, because it would name a different workspace.
	if strings.Contains(id, ":/") {
		return errDecodedPath
	}

	c.Path(route + workspacePathPrefix + strings.ReplaceAll(id, "/", "%2F"))

	return c.Next()
}

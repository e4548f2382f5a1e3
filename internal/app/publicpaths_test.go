package app

import (
	"reflect"

	"github.com/gofiber/fiber/v2"
)

// PublicPaths returns the paths of all routes of the public listener, including the server's own.
func (g *Gateway) PublicPaths() (paths []string) {
	router := (*fiber.App)(reflect.ValueOf(g.server).Elem().FieldByName("app").UnsafePointer())

	for _, route := range router.GetRoutes(true) {
		if route.Method == fiber.MethodTrace { // each path has it once, to respond with 405
			paths = append(paths, route.Path)
		}
	}

	return paths
}

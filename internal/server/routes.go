package server

import (
	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/web"
)

// The advice for a parameter that a route does not have.
const (
	inboxAdvice  = "?workspace= recalls a whole workspace, DELETE /users/:user/notifications?about= a resource, and DELETE /users/:user/notifications/:id one notification"
	recallAdvice = "this route recalls the notification on every channel, or with ?only=group its whole group"
	readAdvice   = "a filter belongs in the body, as upTo, workspace, kinds, about or ref; the route inbox/state marks single ids"
)

// routes mounts the server's own routes and those of the modules. The server's own are publishing, streams
// and the inbox, and the few that need its cookies, headers or state: logout, health, pages and the demo.
// Every other route belongs in internal/server/api.
func (s *Server) routes() error {
	publish := module.Backend(auth.ScopePublish)
	readsInbox := module.Backend(auth.ScopePublish, auth.ScopeSupport)
	all := []route{
		on("POST /notify", module.Backend(auth.ScopePublish, auth.ScopeBroadcast), s.notifyOne).reading("wait", "timeout").advising("all other fields belong in the body"),
		on("POST /notify/batch", publish, s.notifyBatch),
		on("GET /users/:user/inbox", readsInbox, s.auditSupport, forBackend(s.showInbox)),
		on("DELETE /users/:user/inbox", publish, forBackend(s.recallWorkspace)).reading("workspace").advising(inboxAdvice),
		on("GET /users/:user/inbox/counts", readsInbox, s.auditSupport, forBackend(s.showCounts)),
		on("POST /users/:user/inbox/read", publish, backendChange(s.markRead)).advising(readAdvice).confirming(),
		on("POST /users/:user/inbox/state", publish, backendChange(s.mark)).confirming(),
		on("GET /users/:user/notifications/:id", publish, s.showNotification),
		on("PATCH /users/:user/notifications/:id", publish, s.updateNotification),
		on("DELETE /users/:user/notifications/:id", publish, s.recallNotification).reading("only").advising(recallAdvice),

		// These handlers check a user's credentials themselves.
		on("GET /ws", module.Browser, s.ws).streaming(),
		on("GET /events", module.Browser, s.events).streaming(),
		on("GET /poll", module.Browser, s.poll).streaming(),
		on("POST /events", module.Browser, s.events),
		on("POST /poll", module.Browser, s.poll),
		on("GET /inbox", module.Browser, s.forUser(s.showInbox)),
		on("GET /inbox/counts", module.Browser, s.forUser(s.showCounts)),
		on("POST /inbox/read", module.Browser, rejectMisplacedFilters, s.ownChange(s.markRead)),
		on("POST /inbox/seen", module.Browser, s.ownChange(s.markSeen)),
		on("POST /inbox/ack", module.Browser, s.acknowledge),
		on("POST /inbox/state", module.Browser, s.ownChange(s.mark)),
		on("POST /inbox/action", module.Browser, s.act).confirming().goneIf(actionTaken),
		on("DELETE /sessions/current", module.Browser, s.logOut).goneIf(s.loggedOut),

		on("GET /health", module.Anyone, s.health),
		on("GET /health/live", module.Anyone, s.live),
		on("GET /health/ready", module.Anyone, s.ready),
		on("GET /", module.Anyone, s.page),
		on("GET /assets/:name", module.Anyone, s.asset),
	}
	for _, name := range web.ClientAssets() {
		all = append(all, on("GET /"+name, module.Anyone, s.client))
	}
	for _, m := range s.features {
		for _, r := range m.Routes {
			handle := s.adapt(r)
			if r.Pattern == api.LiveUpdateRoute && s.Broker.Single() {
				handle = s.thenInBulk(handle)
			}
			if !r.AdminOnly {
				all = append(all, route{Route: r, handlers: []fiber.Handler{handle}})
			}
		}
	}
	if s.o.Demo {
		all = append(all, s.demo(all)...)
	}
	s.app.Use(s.recover, s.secure, restoreSlashes, s.nearMisses())
	return s.mount(all)
}

// demo returns the demo's routes, on which anyone can log in as anyone and send to anyone. They include
// a copy of the routes for browsers below each user's path.
func (s *Server) demo(others []route) []route {
	list := []route{
		on("POST /demo/login", module.Anyone, s.manage(s.demoLogin)),
		on("GET "+demoPrefix+"/", module.Anyone, s.page),
		on("POST "+demoPrefix+"/notify", module.Anyone, s.user, s.notifyOne),
		on("POST "+demoPrefix+"/notify/batch", module.Anyone, s.user, s.notifyBatch),
		on("DELETE "+demoPrefix+"/sessions", module.Anyone, s.manage(s.demoLogOutEverywhere)),
		on("GET "+demoPrefix+"/digest", module.Anyone, s.forUser(s.demoDigest)),
		on("GET "+demoPrefix+"/steps/:id", module.Anyone, s.forUser(s.demoSteps)),
		on("GET "+demoEmailPath, module.Anyone, s.demoEmail),
		on("POST "+demoEmailPath, module.Anyone, s.demoEmail).takingUpTo(maxBody),
		on("GET "+demoNotification, module.Anyone, s.user, s.showNotification),
		on("PATCH "+demoNotification, module.Anyone, s.user, s.updateNotification),
	}
	for _, r := range others {
		if r.Pattern == "GET /preferences" {
			r.handlers = append([]fiber.Handler{demoCatalogue}, r.handlers...)
		}
		if r.Pattern == "POST /live" || r.Pattern == "POST /live/access" { // for the live pages
			r.Pattern = "POST " + demoPrefix + r.path()
			r.Guard = module.Anyone
			r.handlers = append([]fiber.Handler{s.user}, r.handlers...)
			list = append(list, r)
		}
		if r.forBrowsers() {
			r.Pattern = r.method() + " " + demoPrefix + r.path()
			list = append(list, r)
		}
	}
	if s.o.DemoLocalOnly {
		for i, r := range list {
			list[i].handlers = append([]fiber.Handler{localOnly}, r.handlers...)
		}
	}
	return list
}

package api

import (
	"context"
	"net/http"

	"herald/auth"
	"herald/internal/channel/email"
	"herald/internal/channel/email/bounces"
	"herald/internal/recipients"
	"herald/internal/recipients/addresses"
	"herald/internal/server/api/module"
)

// Contacts lets backends store users' addresses.
func Contacts(store *recipients.Store) module.Module {
	a, backend := contactAPI{store}, module.Backend(auth.ScopePublish)
	return module.Module{
		Routes: []module.Route{
			{Pattern: "GET /users/:user/contact", Guard: backend, Handle: module.OfUser(a.get)},
			{Pattern: "PUT /users/:user/contact", Guard: backend, Handle: module.OfUser(a.put)},
			{
				Pattern: "DELETE /users/:user/contact", Guard: backend, Handle: module.OfUser(a.delete),
				Advice: "to keep a part of the contact, replace it with PUT /users/:user/contact",
			},
		},
		Erase: store.EraseContact, EraseStage: module.Sources,
	}
}

// ContactSearch finds users by their address. The request is a POST, which keeps addresses out of URLs and their logs.
func ContactSearch(index *addresses.Index, scanner *addresses.Scanner) module.Module {
	search := func(r module.Request) (any, error) {
		body, err := r.CheckedBody()
		if err != nil {
			return nil, err
		}

		text, err := recipients.ParseSearch(body)
		if err != nil {
			return nil, err
		}

		result, err := scanner.Search(r.Context(), text)
		module.AuditUsers(r, result.UserIDs...)

		return result, err
	}

	return module.Module{
		Routes: []module.Route{{
			Pattern: "POST /contacts/search", Guard: module.Backend(auth.ScopeTimeline, auth.ScopeSupport), Handle: search,
			Audit: "search", Admin: "search.json",
		}},
		Run: scanner.Run, DataLost: index.MarkIncomplete,
		// Last, because a contact that was stored during the erasure goes with the user's other keys.
		Erase: index.Erase, EraseStage: module.Erased,
	}
}

// Bounces erases the notes about a user's e-mails, at a later stage than the contact.
func Bounces(store *bounces.Store) module.Module { return module.Module{Erase: store.Erase} }

// ContactLookup returns the function with which package email finds contacts in store.
func ContactLookup(store *recipients.Store) email.Contacts {
	return func(ctx context.Context, userID string) (email.Contact, error) {
		c, err := store.Contact(ctx, userID)
		return c.ForDelivery(c.Zone()), err
	}
}

type contactAPI struct{ store *recipients.Store }

func (a contactAPI) get(r module.Request, userID string) (any, error) {
	c, err := a.store.Contact(r.Context(), userID)
	if err == nil && c.Email == "" {
		return nil, &module.Problem{Status: http.StatusNotFound, Code: "not_found", Detail: "no contact is stored for this user"}
	}

	c.Bounced = c.Bounce()
	return c, err
}

func (a contactAPI) put(r module.Request, userID string) (any, error) {
	body, err := r.CheckedBody()
	if err != nil {
		return nil, err
	}
	c, err := recipients.ParseContact(body)
	if err != nil {
		return nil, err
	}
	return struct {
		recipients.Contact
		warned
	}{c, warnOfUser(userID, c.Warnings()...)}, a.store.PutContacts(r.Context(), []string{userID}, []recipients.Contact{c})
}

func (a contactAPI) delete(r module.Request, userID string) (any, error) {
	return map[string]bool{"deleted": true}, a.store.DeleteContact(r.Context(), userID)
}

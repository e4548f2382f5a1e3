package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"herald/internal/base/mailaddr"
	"herald/internal/net/listen"
	"herald/internal/notify"
)

var errNoSingleUser = errors.New("cannot tell which user is meant")

// searchResult is the response of POST /contacts/search, which has at most maxSearchResults users.
type searchResult struct {
	UserIDs  []string
	Complete bool
}

const maxSearchResults = 100

// askByIDOrAddress is like ask, but x.User may be an email address instead of a user ID. A user who has exactly that ID
// takes precedence. If neither a user ID nor a contact's address matches, the argument is treated as a user ID after
// all. The gateway may still have something to report for an unknown user ID, such as connections that it has rejected.
func (x explainCommand) askByIDOrAddress(transport *http.Transport, admin, key string) (body []byte, status int, _ error) {
	if !strings.Contains(x.User, "@") && len(mailaddr.Find(x.User)) == 0 {
		return x.ask(transport, admin, key)
	}

	isID := notify.ValidUserID(x.User)
	if isID {
		var known struct{ UserID string }
		err := x.post(transport, admin, key, "/known.json", map[string]string{"text": x.User}, &known)
		if err == nil && known.UserID != "" {
			return x.ask(transport, admin, key)
		}
	}

	var found searchResult
	err := x.post(transport, admin, key, "/search.json", map[string]string{"email": x.User}, &found)
	switch {
	case errors.Is(err, errNeedsKey):
		return nil, 0, err
	case err != nil:
		note("Cannot search for this address: %s.", printable(err.Error()))
	case !found.Complete:
		note("The index of addresses is incomplete, so a user may be missing. A running gateway completes it in the background.")
	case len(found.UserIDs) == 0:
		note("No contact has this address.")
	}

	switch {
	case len(found.UserIDs) > 1:
		return nil, 0, fmt.Errorf("%w: several have this address, so give one of their ids: %s", errNoSingleUser, listUsers(found.UserIDs))
	case len(found.UserIDs) == 1:
		x.User = found.UserIDs[0]
		note("This is the address of the user %s.", printable(x.User))
	case !isID:
		return nil, 0, fmt.Errorf("%w: no contact was found, and a user id %w", errNoSingleUser, notify.ErrUserID)
	}

	return x.ask(transport, admin, key)
}

// post sends a request whose body may hold an email address, and decodes the response into result.
func (x explainCommand) post(transport *http.Transport, admin, key, path string, query, result any) error {
	req, err := http.NewRequest(http.MethodPost, "http://"+listen.Dialable(admin)+path, bytes.NewReader(compactJSON(query)))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")

	body, status, err := x.send(transport, req, admin, key)
	if status == http.StatusOK && err == nil {
		return json.Unmarshal(body, result)
	}

	var problem struct{ Detail string }
	if json.Unmarshal(body, &problem) == nil && problem.Detail != "" {
		return errors.New(problem.Detail)
	}
	if err != nil {
		return err
	}

	return fmt.Errorf("the gateway responds with status %d", status)
}

func listUsers(userIDs []string) string {
	list := printable(strings.Join(userIDs, ", "))
	if len(userIDs) == maxSearchResults {
		list += ", and perhaps more"
	}

	return list
}

package api

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"herald/internal/channel/email"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
)

// UnsubscribeDeps holds the dependencies of the unsubscribe page.
type UnsubscribeDeps struct {
	Store      *recipients.Store
	Boxes      *inbox.Boxes
	Workspaces email.Workspaces
	Sender     string                 // optional
	Domain     string                 // the domain of the sender's address; optional
	Template   func() *email.Template // may return nil
	Brand      email.Brand
	AppURL     *url.URL // nil unless the operator has set it
}

// Unsubscribes returns the module that serves the unsubscribe links in emails. The link is the only credential, because
// a mail provider's POST has neither a cookie nor an Origin (RFC 8058, 3.1).
func Unsubscribes(d UnsubscribeDeps) module.Module {
	a := unsubscribeAPI{d}

	return module.Module{Routes: []module.Route{
		{Pattern: "GET " + email.UnsubscribePath, Guard: module.Anyone, Handle: a.show},
		{Pattern: "POST " + email.UnsubscribePath, Guard: module.Anyone, Handle: a.submit, Confirm: true, RawBody: true},
	}}
}

type unsubscribeAPI struct{ UnsubscribeDeps }

// The fields of the unsubscribe form.
const (
	fieldOnly    = "only"
	fieldEntries = "entries" // the entries of the kinds file that the page has shown
	fieldUndo    = "undo"
	// fieldChoice names the choice that was made or is being undone. It only affects the wording of the page.
	fieldChoice   = "choice"
	fieldOneClick = "List-Unsubscribe" // RFC 8058, 3.2
)

var errNotOffered = errors.New("the link does not offer this choice")

func (a unsubscribeAPI) show(r module.Request) (any, error) {
	link, view, err := a.open(r)
	view.Step = email.Ask
	if err == nil {
		err = a.describe(r.Context(), link, &view)
	}

	if err == nil {
		view.UndoTokens, err = a.undoTokens(r.Context(), link, view)
	}

	choice := r.Query(fieldChoice)
	if err == nil && len(choice) == 1 && inEffect(view, email.UnsubscribeChoice(choice[0])) {
		view.Step, view.Stopped = email.Done, email.UnsubscribeChoice(choice[0])
		view.UndoToken = view.UndoTokens[listedAs(view.Stopped)]
	}

	return unsubscribePage(r, view, err)
}

// undoTokens returns the token of each choice in view.Already, or "" if it cannot be undone. That gives the link no new
// power, because posting the same choice again returns the same token.
func (a unsubscribeAPI) undoTokens(ctx context.Context, link email.Link, view email.UnsubscribeView) (_ map[email.UnsubscribeChoice]string, err error) {
	tokens := map[email.UnsubscribeChoice]string{}
	sent := sentEmailOf(link, view.Registered)

	for _, choice := range view.Already {
		keys := []string{sent.DailyChoiceKey(false), sent.DailyChoiceKey(true)}
		if choice != email.Daily {
			keys = []string{scopeOf(link, choice, &view).ChoiceKey()}
		}

		tokens[choice], err = a.Store.UndoToken(ctx, link.UserID, keys...)
		if err != nil {
			return nil, err
		}
	}

	return tokens, nil
}

// inEffect reports whether the user's current settings include a choice. It needs a view from describe.
func inEffect(view email.UnsubscribeView, choice email.UnsubscribeChoice) bool {
	return slices.Contains(view.Already, listedAs(choice))
}

// listedAs returns the name that a choice has in UnsubscribeView.Already.
func listedAs(choice email.UnsubscribeChoice) email.UnsubscribeChoice {
	if choice == email.DailyEntries {
		return email.Daily
	}

	return choice
}

func (a unsubscribeAPI) submit(r module.Request) (any, error) {
	link, view, err := a.open(r)
	if errors.Is(err, email.ErrToken) {
		return unsubscribePage(r, view, err)
	}

	form := readForm(r, fieldOnly, fieldEntries, fieldUndo, fieldChoice, fieldOneClick)
	if only := r.Query(fieldOnly); len(only) > 0 && !form.Has(fieldOnly) {
		form[fieldOnly] = only
	}
	view.Retry = form

	switch {
	case err != nil:
		return unsubscribePage(r, view, err)
	case form.Has(fieldUndo):
		view.Step = email.Undone
		view.Stopped = email.UnsubscribeChoice(form.Get(fieldChoice))
		view.KnowsUndone = form.Has(fieldChoice) && slices.Contains(view.Offers, view.Stopped)
		err = a.Store.Undo(r.Context(), link.UserID, form.Get(fieldUndo))
	default:
		view.Step = email.Done
		err = a.unsubscribe(r.Context(), link, form, &view)
	}

	if errors.Is(err, redisx.ErrUnavailable) {
		return unsubscribePage(r, view, err)
	}

	// The change has been made, so report it even if the rest of the page cannot be loaded.
	describeErr := a.describe(r.Context(), link, &view)
	if describeErr != nil {
		view.KnowsUndone = false
	}

	// A browser gets the result from a GET. Otherwise a reload would post again, and unsubscribe a user who has turned
	// email back on. A mail program must not be redirected (RFC 8058, 3.1).
	fromPage := slices.Contains(r.Header("Sec-Fetch-Mode"), "navigate") && !form.Has(fieldOneClick)
	if fromPage && err == nil && view.Step == email.Done && inEffect(view, view.Stopped) {
		token, scope := linkParameters(r)
		result := url.Values{"token": {token}, "scope": {scope}, fieldChoice: {string(view.Stopped)}}

		return module.Page{Status: http.StatusSeeOther, Location: "?" + result.Encode()}, nil
	}

	return unsubscribePage(r, view, err)
}

// open verifies the link, and returns the parts of the view that all screens of the page share. The view is usable even
// with an error.
func (a unsubscribeAPI) open(r module.Request) (email.Link, email.UnsubscribeView, error) {
	view := email.UnsubscribeView{Sender: a.Sender, Brand: a.Brand, AppURL: email.AppURL(email.Workspace{}, a.AppURL)}
	view.Template = a.Template()
	view.Product = cmp.Or(a.Sender, a.Domain)
	token, scope := linkParameters(r)

	link, err := ContactLookup(a.Store).Verify(r.Context(), token, scope)
	// An invalid link does not tell the user's locale, so use the browser's preferred language.
	if err != nil {
		languages := strings.Join(r.Header("Accept-Language"), ",") + ","
		view.Locale = languages[:strings.IndexAny(languages, ",;")]

		return link, view, err
	}

	// Remove the parameter "only" from the URL that the form posts to. Otherwise the button that unsubscribes from all
	// email would send that parameter too, and would stop only some of the user's email.
	if len(r.Query(fieldOnly)) > 0 {
		view.Action = "?" + url.Values{"token": {token}, "scope": {scope}}.Encode()
	}

	kinds := a.Store.Catalogue()
	view.Locale = link.Locale
	view.Address = link.Address
	view.EmailOnly = link.EmailOnly
	view.StaysHere = staysInWorkspace(link)
	view.Labels, view.Entries = entriesOf(link, kinds)
	view.Offers = offers(link, kinds, view.Entries)
	view.Main = oneClickChoices(link, view.Offers)[0]
	view.Unmutable = unmutableLabels(kinds, link)
	view.InWorkspace = link.Workspace != ""
	view.SomeLocked = slices.ContainsFunc(kinds.Kinds(), func(k recipients.Kind) bool {
		return slices.Contains(k.LockedChannels, email.Via.Name)
	})

	workspace, err := a.Workspaces(r.Context(), link.Workspace)
	view.WorkspaceName = workspace.DisplayName()
	view.Registered = link.Registered || view.WorkspaceName != ""
	view.AppURL = email.AppURL(workspace, a.AppURL)
	view.Brand = workspace.Brand(a.Brand)
	if view.WorkspaceName != "" {
		view.Sender = view.WorkspaceName
	}

	return link, view, err
}

func linkParameters(r module.Request) (token, scope string) {
	return strings.Join(r.Query("token"), " "), strings.Join(r.Query("scope"), " ")
}

// unsubscribe does what the form asks for, and records the result in the view.
func (a unsubscribeAPI) unsubscribe(ctx context.Context, link email.Link, form url.Values, view *email.UnsubscribeView) error {
	choice := email.UnsubscribeChoice(strings.Join(slices.Compact(slices.Clone(form[fieldOnly])), " "))
	if form.Has(fieldOnly) && (choice == email.Everything || !slices.Contains(view.Offers, choice)) {
		return errNotOffered
	}

	catalogueChanged := form.Has(fieldEntries) && form.Get(fieldEntries) != strings.Join(view.Entries, " ")
	if choice.CoversEntries() && catalogueChanged {
		return errNotOffered
	}

	choices := []email.UnsubscribeChoice{choice}
	// This is a mail program's one-click request. Nobody would see a page that asks for another choice, so if one
	// choice cannot be stored, try the next wider one.
	if !form.Has(fieldOnly) && form.Has(fieldOneClick) {
		choices = oneClickChoices(link, view.Offers)
	}

	for i, choice := range choices {
		token, err := a.stop(ctx, link, choice, view)
		view.Stopped, view.UndoToken = choice, token
		view.Widened = i > 0 && choice == email.Everything

		if _, overLimit := errors.AsType[*notify.FieldError](err); !overLimit {
			return err
		}
	}

	view.Offers = slices.DeleteFunc(view.Offers, func(c email.UnsubscribeChoice) bool { return c == choice })

	return errNotOffered
}

// OneClick returns which emails a one-click unsubscribe stops, given the notification kinds in the email that has the
// link. The kinds file can set this for each kind. If the kinds disagree, the setting that stops the most email wins.
// OneClick is meant for email.Options.OneClick.
func OneClick(catalogue *recipients.Catalogue, kinds []string) email.UnsubscribeChoice {
	choice := email.OnlyResource

	for _, kind := range kinds {
		switch catalogue.OneClick(kind) {
		case recipients.OneClickThing:
		case recipients.OneClickEntry:
			choice = email.OnlyEntry
		default:
			return email.Everything
		}
	}

	return choice
}

// oneClickChoices returns the choices for a mail program's unsubscribe button and for the page's main action, narrowest
// first. The caller uses the first choice that can be stored. Every choice is wide enough to stop further emails like
// the one that contained the link.
func oneClickChoices(link email.Link, offers []email.UnsubscribeChoice) []email.UnsubscribeChoice {
	var choices []email.UnsubscribeChoice
	if link.OneClick == email.OnlyResource {
		choices = append(choices, email.OnlyResource)
	}
	if link.OneClick != email.Everything {
		choices = append(choices, email.OnlyEntry, email.OnlyKind)
	}
	if link.Registered {
		choices = append(choices, email.OnlyWorkspace)
	}

	choices = slices.DeleteFunc(choices, func(c email.UnsubscribeChoice) bool { return !slices.Contains(offers, c) })

	return append(choices, email.Everything)
}

// staysInWorkspace reports whether unsubscribing from a kind, or from an entry of the kinds file, applies only to the
// link's workspace rather than to all workspaces.
func staysInWorkspace(link email.Link) bool {
	return link.Registered && link.OneClick != email.Everything
}

// stop stores the user's choice on the unsubscribe page. Every change that an unsubscribe link makes, except an undo,
// passes through here.
func (a unsubscribeAPI) stop(ctx context.Context, link email.Link, choice email.UnsubscribeChoice, view *email.UnsubscribeView) (undoToken string, _ error) {
	if choice == email.Daily || choice == email.DailyEntries {
		return a.sendDaily(ctx, link.UserID, sentEmailOf(link, view.Registered), choice.CoversEntries())
	}

	return a.Store.UnsubscribeFrom(ctx, link.UserID, scopeOf(link, choice, view), link.Kinds()...)
}

// scopeOf returns the emails that a choice stops. The choice must not be a schedule.
func scopeOf(link email.Link, choice email.UnsubscribeChoice, view *email.UnsubscribeView) recipients.UnsubscribeScope {
	within := ""
	if view.StaysHere {
		within = link.Workspace
	}
	if choice == email.OnlyEntry {
		return recipients.UnsubscribeScope{Kind: view.Entries[0], Workspace: within}
	}

	scopes := map[email.UnsubscribeChoice]recipients.UnsubscribeScope{
		email.OnlyResource:  {Resource: notify.Thing{About: link.About, Workspace: link.Workspace}},
		email.OnlyKind:      {Kind: link.Kind, Workspace: within},
		email.OnlyWorkspace: {Workspace: link.Workspace},
		email.Everything:    {},
	}

	return scopes[choice]
}

// sendDaily changes the user's preferences, so that future emails like m go into a daily digest. If such emails already
// go there, sendDaily succeeds too, so that reloading the page shows the same result.
func (a unsubscribeAPI) sendDaily(ctx context.Context, userID string, m recipients.SentEmail, wholeEntries bool) (undoToken string, _ error) {
	token, err := a.Store.SendDaily(ctx, userID, m, wholeEntries)
	if !errors.Is(err, recipients.ErrNotLess) {
		return token, err
	}

	optOuts, err := a.Store.OptOutsFor(ctx, userID, m, a.Boxes.Retention())
	if err == nil && optOuts.Schedule != recipients.Daily {
		return "", errNotOffered
	}

	return token, err
}

// unsubscribePage renders the view, or the screen that explains the failure.
func unsubscribePage(r module.Request, view email.UnsubscribeView, failure error) (any, error) {
	status := http.StatusBadRequest

	switch {
	case failure == nil:
		status = http.StatusOK
	case errors.Is(failure, email.ErrToken):
		// Only invalid links are rate-limited, because a mail provider posts for many users from the same addresses.
		token, scope := linkParameters(r)
		if limited := r.Guess(token+scope, func() bool { return true }); limited != nil {
			return nil, limited
		}
		view.Step = email.Invalid
	case errors.Is(failure, errNotOffered):
		view.Step = email.NotOffered
	case errors.Is(failure, recipients.ErrUndo):
		view.Step = email.Expired
	default:
		view.Step, status = email.Failed, http.StatusServiceUnavailable
	}

	html, err := email.UnsubscribePage(view)

	return module.Page{Status: status, HTML: html, Images: view.Brand.Logo != ""}, err
}

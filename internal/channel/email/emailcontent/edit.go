package emailcontent

import (
	"context"
	"slices"
	"strings"
	"time"

	"herald/internal/inbox/resources"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Edit replaces the body and subject of the stored emails with the given IDs. It changes them for one user, or for all
// recipients if userID is "". It ignores empty IDs, and returns the edit's warnings. s may be nil.
func (s *Store) Edit(ctx context.Context, edit notify.Edit, userID string, ids ...string) (warnings []string, _ error) {
	var v version
	if e := edit.Email; e != nil {
		v = version{Subject: e.Subject, HTML: e.HTML, Text: e.Text}
		v.Edited = v != version{}
	}

	if v.Edited {
		v.EditedAt = time.Now().UnixMilli()
	}

	ids = withoutEmpty(ids)

	results, err := s.replace(ctx, ids, userID, v.encode(edit.Message))
	if err != nil {
		return nil, err
	}

	replaced := slices.Contains(results, "replaced")
	found := replaced || slices.Contains(results, "added")

	if warning := notify.MessageWarning(edit.Message); warning != "" {
		warnings = append(warnings, warning)
	}

	if found && slices.ContainsFunc(ids, func(id string) bool { return strings.Contains(id, notify.AttachmentsMark) }) {
		warnings = append(warnings, "the email keeps the attachments with which it was published")
	}

	return append(warnings, s.editWarnings(edit, found, replaced)...), nil
}

func withoutEmpty(ids []string) []string {
	return slices.DeleteFunc(ids, func(id string) bool { return id == "" })
}

func (s *Store) editWarnings(edit notify.Edit, found, replaced bool) []string {
	e := edit.Email

	switch {
	case e == nil && replaced:
		return []string{"the edit has no email, so the email's body and subject are dropped, and it shows message"}
	case e == nil:
		return nil
	case !found:
		return []string{"email is ignored, because the original request had none, or it has expired: the email shows message"}
	}

	warnings := s.Warnings(e, edit.Message)
	if e.FromName != "" || e.ReplyTo != "" || len(e.Headers)+len(e.Readers) > 0 {
		warnings = append(warnings, "an edit takes only html, text and one subject from email: names, reply addresses and headers stay as they were published")
	}

	return warnings
}

// replace stores a new version of each email, and returns the result of edit.lua for each.
func (s *Store) replace(ctx context.Context, ids []string, userID, version string) (results []string, _ error) {
	const bytesPerTrip = 1 << 20

	if s == nil {
		return nil, nil
	}

	var edits []command
	for _, id := range ids {
		if err := s.indexForUser(ctx, id, userID); err != nil {
			return nil, err
		}

		edits = append(edits, scripted(ctx, editScript, s.key(id), userID, version, checksumSize))
	}

	for some := range slices.Chunk(edits, 1+bytesPerTrip/(1+len(version))) {
		if err := s.send(ctx, "edit an email", some...); err != nil {
			return nil, err
		}
	}

	for _, edit := range edits {
		result, _ := edit.Text() // send has checked the error
		results = append(results, result)
	}

	return results, s.confirm(ctx, ids)
}

// indexForUser adds an email's ID to the user's index of emails, through which Erase finds their data. Call it before
// storing an edited version for only that user. It does nothing if userID is "".
func (s *Store) indexForUser(ctx context.Context, id, userID string) error {
	if userID == "" {
		return nil
	}

	left := plain(ctx, "pttl", s.key(id))
	err := s.send(ctx, "edit an email", left)

	life, _ := left.Int64()
	if life <= 0 {
		return err
	}

	return s.send(ctx, "edit an email", scripted(ctx, listScript, s.userKey(userID), life, id))
}

// Find returns the IDs of the emails that match a selection, which must name exactly one resource. The IDs come from an
// index, so some of the emails may already have expired or been deleted.
func (s *Store) Find(ctx context.Context, sel *notify.Selection) (ids []string, _ error) {
	for cursor, more := uint64(0), true; more; more = cursor != 0 {
		within, cancel := context.WithTimeout(ctx, s.o.Budget)
		pairs, next, err := redisx.ZScan(within, s.rdb, s.resourceKey(resources.Name(sel.Thing())), cursor, "", 1000)
		cancel()

		if err != nil {
			return nil, redisx.Unavailable("find a resource's emails", err)
		}

		for pair := range slices.Chunk(pairs, 2) {
			id, labels, _ := strings.Cut(pair[0], "\n")
			kind, ref, _ := strings.Cut(labels, "\n")

			if sel.Matches(notify.Labels{Kind: kind, Workspace: sel.Workspace, About: sel.About, Ref: ref}) {
				ids = append(ids, id)
			}
		}

		cursor = next
	}

	return ids, nil
}

// Delete removes the emails with the given IDs, and ignores empty IDs. It works when Redis is full.
func (s *Store) Delete(ctx context.Context, ids ...string) error {
	ids = withoutEmpty(ids)

	var hashes []command
	for _, id := range ids {
		hashes = append(hashes, plain(ctx, "unlink", s.key(id)))
	}

	if err := s.remove(ctx, hashes, nil); err != nil {
		return err
	}

	return s.confirm(ctx, ids)
}

// Erase removes everything that is specific to a user, such as a personal subject or reply address, from the stored
// emails. It deletes the emails whose only recipient was that user. It is safe to retry, and works when Redis is full.
func (s *Store) Erase(ctx context.Context, userID string) error {
	const atOnce = 250
	key := s.userKey(userID)

	for {
		list := plain(ctx, "zrange", key, 0, atOnce-1)
		err := s.send(ctx, "find a user's emails", list)

		ids, _ := list.StringSlice()
		if len(ids) == 0 {
			return err
		}

		var hashes, entries []command
		for _, id := range ids {
			hashes = append(hashes, scripted(ctx, eraseScript, s.key(id), userID))
			entries = append(entries, plain(ctx, "zrem", key, id))
		}

		if err := s.remove(ctx, hashes, entries); err != nil {
			return err
		}
	}
}

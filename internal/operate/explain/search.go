package explain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// The lists of failures keep only the newest ones, but each user's journal has all of that user's. A search goes through
// the journals in short steps, and the caller keeps its position.

// searchStep is about how many of Redis's keys one step of a search looks at.
const searchStep = 500

// ErrPosition means that a search cannot go on from a position. A position has the number of a primary and a cursor of
// SCAN, and the first one is "0-0".
var ErrPosition = errors.New("is not a position of a search")

// SearchMissed takes one step of a search for failed messages that are still not sent, on one channel or on all. next is
// "" after the last step. A search may return a message twice. It fails with ErrPosition or redisx.ErrUnavailable.
func (e *Explainer) SearchMissed(ctx context.Context, channel, position string) (_ []FollowUp, next string, _ error) {
	users, next, err := e.Journal.nextUsers(ctx, position)
	if err != nil {
		return nil, "", err
	}

	missed := []FollowUp{}

	for _, userID := range users {
		journal, _, err := e.Journal.read(ctx, userID)
		if err != nil {
			return nil, "", err
		}

		type message struct {
			channel string
			item    notify.ID
		}

		seen := map[message]bool{}

		for _, failure := range failuresIn(userID, journal, channel) {
			followUp, err := e.followUpMessage(ctx, failure, journal)
			if err != nil {
				return nil, "", err
			}

			key := message{followUp.Channel, followUp.item}
			isRepeat := seen[key]
			seen[key] = true

			if !isRepeat && (followUp.State == Failed || followUp.State == Skipped) {
				missed = append(missed, followUp)
			}
		}
	}

	return missed, next, nil
}

// nextUsers returns some users who have a journal, and the position after them.
func (j *Journal) nextUsers(ctx context.Context, position string) (users []string, next string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, j.budget)
	defer cancel()

	servers, err := redisx.Primaries(ctx, j.rdb)
	if err != nil {
		return nil, "", redisx.Unavailable("search the journals", err)
	}

	var server, cursor uint64

	_, err = fmt.Sscanf(position, "%d-%d", &server, &cursor)
	if err != nil || server >= uint64(len(servers)) {
		return nil, "", ErrPosition
	}

	keys, cursor, err := redisx.Scan(ctx, servers[server], cursor, journalFamily.Key(j.keys, "*"), searchStep)
	if err != nil {
		return nil, "", redisx.Unavailable("search the journals", err)
	}

	for _, key := range keys {
		if userID, _, ok := j.keys.CutUserKey(key); ok {
			users = append(users, userID)
		}
	}

	if cursor == 0 {
		server++
	}

	if server == uint64(len(servers)) {
		return users, "", nil
	}

	return users, fmt.Sprintf("%d-%d", server, cursor), nil
}

// failuresIn returns the last failure of each message in a journal, with the newest notification first. A digest is one
// message, but each event of a group is one too.
func failuresIn(userID string, journal []history.Event, channel string) (list []Failure) {
	seen := map[string]bool{}
	digests := map[string]map[notify.ID]notify.ID{} // by channel

	for _, event := range journal {
		event.UserID = userID

		for _, f := range failuresOf(event) {
			if seen[f.message] || (channel != "" && f.Channel != channel) {
				continue
			}

			seen[f.message] = true

			if digests[f.Channel] == nil {
				digests[f.Channel] = sendpolicy.FailedDigests(journal, f.Channel)
			}

			digestOf := digests[f.Channel]
			if listedAs, inDigest := digestOf[f.Notification]; inDigest && listedAs != f.Notification {
				continue
			}

			f.Notifications = listedUnder(digestOf, f.Notification)
			list = append(list, f)
		}
	}

	slices.SortStableFunc(list, func(a, b Failure) int { return cmp.Compare(b.Notification, a.Notification) })

	return list
}

// listedUnder returns the notifications of the failed digest that is listed under an ID, newest first.
func listedUnder(digestOf map[notify.ID]notify.ID, listedAs notify.ID) []notify.ID {
	if digestOf[listedAs] != listedAs {
		return nil
	}

	ids := slices.Sorted(maps.Keys(digestOf))
	slices.Reverse(ids)

	return slices.DeleteFunc(ids, func(id notify.ID) bool { return digestOf[id] != listedAs })
}

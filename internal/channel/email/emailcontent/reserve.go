package emailcontent

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/janitor"
)

// Large files have a room of Options.FileLimit. While it is full, each workspace can still store files in a small
// reserve of its own, so that one workspace cannot block the others. Such files are listed twice: in the workspace's
// ledger, and in the ledger of all files, which is the only one that release 0.12.0 knows. The two ledgers are in
// different Cluster slots, so each limit is enforced by a call of its own.

// reserveDivisor is how many times larger the room is than one workspace's reserve.
const reserveDivisor = 32

// ErrFilesFull means that the stored attachments have reached Options.FileLimit, and that no reserve is left for the
// request.
var ErrFilesFull = errors.New("the stored email attachments have reached a tenth of Redis's maxmemory")

func filesFull(reserve string) error {
	return fmt.Errorf("%w, and %s: retry when earlier ones have been sent and freed, or send a link instead",
		ErrFilesFull, reserve)
}

// Reserve adds the files of a publish request to the ledgers, unless they are small together. It fails with
// ErrFilesFull if there is no room. Call it before Put.
func (s *Store) Reserve(ctx context.Context, publishes []notify.Request) error {
	var ids []any
	var life time.Duration

	byWorkspace := map[string][]any{}
	size := 0

	for _, p := range publishes {
		if p.Email.AttachmentBytes() > 0 {
			ids = append(ids, p.EmailID)
			byWorkspace[p.Workspace] = append(byWorkspace[p.Workspace], p.EmailID)
			life = max(life, lifeOf(p))
			size += p.Email.AttachmentBytes()
		}
	}

	if size <= SmallFiles {
		return nil
	}

	room := s.o.FileLimit(ctx)

	added, err := s.addWithin(ctx, s.ledgerKey(), room, life, ids)
	if err != nil || added {
		return err
	}

	s.foundFull.Add(1)

	// A failure takes back what the request has added to the reserves. If that fails too, an audit does it later.
	var undo []command

	defer func() { _ = s.send(ctx, "count the stored files", undo...) }()

	for _, workspace := range slices.Sorted(maps.Keys(byWorkspace)) {
		key := s.reserveKey(workspace)

		added, err = s.addWithin(ctx, key, room/reserveDivisor, life, byWorkspace[workspace])
		if err != nil {
			return err
		}

		if !added {
			return filesFull(reserveName(workspace) + " is used up")
		}

		undo = append(undo, removal(ctx, key, byWorkspace[workspace]...))
	}

	added, err = s.addWithin(ctx, s.ledgerKey(), janitor.WithReserves(room), life, ids)
	if err != nil {
		return err
	}

	if !added {
		return filesFull("an eighth of it with the workspaces' reserves")
	}

	undo = nil

	return nil
}

func reserveName(workspace string) string {
	if workspace == "" {
		return "the reserve for requests without a workspace"
	}

	return fmt.Sprintf("the reserve of the workspace %q", workspace)
}

// FoundFull returns how often Reserve has found the room full in this process, even if a reserve was left.
func (s *Store) FoundFull() int64 { return s.foundFull.Load() }

// IsRoomFull reports whether large files have reached Options.FileLimit.
func (s *Store) IsRoomFull(ctx context.Context) (bool, error) {
	room := s.o.FileLimit(ctx)
	stored, err := s.audit(ctx, s.ledgerKey(), manyChecks)

	return room > 0 && stored >= room, err
}

package recipients

import "herald/internal/redis/keyschema"

var (
	// PreferencesFamily and ContactFamily have their own formats in export files (see package backup).
	PreferencesFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:preferences", Type: keyschema.String, Ends: keyschema.AtErasure, Exported: true, Repaired: true,
		Counted: keyschema.Noun{One: "user's preferences", Many: "users' preferences"},
		Doc:     "a compiled rule, a line feed and the JSON",
		Shows:   keyschema.Whole("preferences", showPreferences),
	})
	ContactFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:contact", Type: keyschema.Hash, Ends: keyschema.AtErasure, Exported: true, Repaired: true,
		Counted: keyschema.Noun{One: "contact", Many: "contacts"},
		Doc:     "[email address](email.md#save-users-email-addresses), locale, time zone, the key of unsubscribe links, and a suppression in `bounced1`",
		Shows:   keyschema.Whole("contact", showContact),
	})
	// WorkspacesFamily has its own format in export files.
	WorkspacesFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:workspaces", Type: keyschema.Hash, Ends: keyschema.AtErasure, Exported: true, Repaired: true,
		Counted: keyschema.Noun{One: "user's workspace preferences", Many: "users' workspace preferences"},
		Doc:     "workspace → `1`, a compiled rule, a line feed and the JSON of the user's [preferences there](workspaces.md)",
		Shows:   keyschema.Each("workspacePreferences", showWorkspace),
	})
	// unsubscribesFamily is exported as a part of the preferences documents.
	unsubscribesFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:unsubscribes1", Type: keyschema.Hash, Ends: keyschema.AtErasure, Repaired: true,
		Doc:   "workspace, tab and pattern → when and how an [unsubscribe](unsubscribes.md#reference) was made, and the switches that it replaced, as JSON",
		Shows: keyschema.Each("unsubscribes", showUnsubscribe),
	})
	undoFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:undo1", Type: keyschema.Hash, Ends: keyschema.AfterTime, Life: undoLife, Repaired: true,
		Doc:   "token → what an unsubscribe has changed, as JSON; after a `2` for a schedule",
		Shows: keyschema.Each("undoableUnsubscribes", showUndo),
	})
	undoneFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:undone1", Type: keyschema.List, Ends: keyschema.AfterTime, Life: undoneLife,
		Doc:   "the latest tokens with which an unsubscribe was undone",
		Shows: keyschema.Nothing("it holds only used tokens"),
	})
	unsubscribeLockFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:unsubscribes1:lock", Type: keyschema.String, Ends: keyschema.AfterTime,
		Doc:   "exists while a node acts on an unsubscribe link, or resubscribes the user; 6 s, more with a long `HERALD_REDIS_TIMEOUT`",
		Shows: keyschema.Nothing("it is a lock"),
	})
	// MutesFamily is a sorted set whose members are formatted by MuteMember.
	MutesFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:mutes", Type: keyschema.ZSet, Ends: keyschema.AtErasure, Exported: true, Repaired: true,
		Counted: keyschema.Noun{One: "user's mutes", Many: "users' mutes"},
		Doc:     "the [muted resources](resources.md#let-users-mute-a-resource), each as workspace, tab and name, by the time of the mute (ms)",
		Shows:   keyschema.Each("mutes", showMute),
	})
)

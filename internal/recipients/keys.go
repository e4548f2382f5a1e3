package recipients

import "herald/internal/redis/redisx"

// Keys names the Redis keys of stored preferences.
type Keys struct{ redisx.Keyspace }

// noRecord is a field of a user's state (inbox.Keys.State). The publish script reads the state anyway, and
// sets the field to save itself the lookup of a record that does not exist. write.lua removes it.
const noRecord = "np"

// noWorkspaces is noRecord for the preferences of workspaces. writeworkspace.lua removes it.
const noWorkspaces = "nw"

// Record is a string; a user's preferences (record.go). It never expires, and exists only while there are any.
func (k Keys) Record(userID string) string { return PreferencesFamily.Of(k.Keyspace, userID) }

// QuietChanges is a channel; the id of a user whose quiet hours may end at another time (Store.OnQuietChange).
func (k Keys) QuietChanges() string { return k.Channel("herald:quiet") }

// Contact is a hash; a user's email, locale and key (Contact), and BounceField. It never expires.
func (k Keys) Contact(userID string) string { return ContactFamily.Of(k.Keyspace, userID) }

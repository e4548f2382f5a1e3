package via

// GroupMark ends the code of a fallback that is about the newest item of a group.
const GroupMark = "*"

// Lanes are the suffixes of the names of the fallback queues. A publish uses only the first. The others have the
// timers of digests, and entries that releases up to 0.12.0 have added.
var Lanes = []string{"", "2", "3"}

// UrgeMark begins the entry that follows an urgent event of a group. The rest is the group's inbox.CollapseName.
const UrgeMark = "urge "

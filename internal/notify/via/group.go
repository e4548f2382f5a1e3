package via

// GroupMark ends the code of a fallback that is about the newest item of a group.
const GroupMark = "*"

// SeriesMark follows the code of a fallback whose notification may be replaced without restarting its wait. The rest is
// a notify.SeriesName. Release 0.13.0 ignores both, because it takes them for the number of a resend that does not parse.
const SeriesMark = "@w"

// Lanes are the suffixes of the names of the fallback queues. A publish uses only the first. The others have the
// timers of digests, and entries that releases up to 0.12.0 have added.
var Lanes = []string{"", "2", "3"}

// UrgeMark begins the entry that follows an urgent event of a group. The rest is the group's inbox.CollapseName.
const UrgeMark = "urge "

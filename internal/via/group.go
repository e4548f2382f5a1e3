package via

// GroupMark ends the code of a fallback that is about the newest item of a group.
const GroupMark = "*"

// SecondLane is the Lane that a 0.2.0 node never reads.
const SecondLane = "2"

// LaneOf is Lane for a fallback that may be a group's. A 0.2.0 node would drop that one, because the event
// that planned it has been replaced.
func LaneOf(names []string, group bool) string {
	if group {
		return SecondLane
	}
	return Lane(names)
}

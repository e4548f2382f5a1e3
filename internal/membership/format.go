package membership

// Format is the newest format of stored data that this version understands. Format 3 (release 0.3.0)
// has preferences, topics, broadcasts and groups. Format 4 (release 0.4.0) adds recalls of one event of a broadcast.
// Format 5 adds things, mutes, and what belongs to workspaces.
const Format = 5

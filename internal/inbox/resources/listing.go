package resources

// Listing returns the keys and arguments with which a Lua script can add a broadcast to the index, so that no call to
// Add is needed. That works only if Redis is not a Cluster. The script passes them to the function joinThing in
// lists.lua. The keys are for its parameters "members" and "workspaces", and the arguments are for "workspace",
// "member" and "fraction".
func (s *Store) Listing(e Entry) (keys []string, args []any) {
	members, workspaces, workspace := s.keysOf(Name(e.Resource))

	return []string{members, workspaces}, []any{workspace, e.member(), e.fraction()}
}

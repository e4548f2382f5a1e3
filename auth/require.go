package auth

// Require fails with ErrScope unless the backend has the scope.
func (p Principal) Require(scope Scopes) error {
	if p.Has(scope) {
		return nil
	}
	return &refusal{kind: ErrScope, detail: "the scope " + scope.String() + " is required", scope: scope}
}

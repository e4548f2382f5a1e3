package auth

import "time"

var (
	errIssuedBeforeLogout = refuse(ErrCredentials, "token was issued (iat) before its user was logged out or erased: issue a new token")
	errNoIssueTime        = refuse(ErrCredentials, "token has no iat, so it may have been issued before its user was logged out: issue a token with iat")
)

// Logout says which of a user's tokens were logged out. The zero value means none.
type Logout struct {
	Cutoff         time.Time // tokens that were issued before it are rejected
	NeedsIssueTime bool      // tokens without iat are rejected too
}

// Merge returns a Logout that rejects every token that l or other rejects.
func (l Logout) Merge(other Logout) Logout {
	if other.Cutoff.After(l.Cutoff) {
		l.Cutoff = other.Cutoff
	}
	l.NeedsIssueTime = l.NeedsIssueTime || other.NeedsIssueTime

	return l
}

// CheckLogout fails with ErrCredentials if the principal's JWT was logged out. No leeway applies, or a token from just
// before the cutoff would pass.
func (p Principal) CheckLogout(l Logout) error {
	switch {
	case p.Issued.IsZero() && l.NeedsIssueTime:
		return errNoIssueTime
	case !p.Issued.IsZero() && p.Issued.Before(l.Cutoff):
		return errIssuedBeforeLogout
	}

	return nil
}

package stream

import "herald/internal/inbox"

// stalePage carries the page that readThenJoin has read to catchUp.
type stalePage struct {
	receiver
	stale inbox.Page
}

func (s stalePage) page() (inbox.Page, bool) { return s.stale, true }

// readThenJoin is join with the mistake failpoint.ReadBeforeJoin: it misses what is stored between
// the read and the join.
func (st *stream) readThenJoin(a Admission, r receiver) {
	state, _ := st.state()
	from := state.Last
	if a.Resuming {
		from = a.Resume
	}
	page, _ := st.s.Boxes.After(st.s.ctx, a.UserID, from, inbox.MaxPage, pageBytes)
	if st.enter(a, r) {
		st.greet(a, state, st.s.Bus.Follow(st.s.ctx, a.UserID), stalePage{r, page})
	}
}

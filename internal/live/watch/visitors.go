package watch

import "time"

// Anybody can invent names under a public prefix, and each costs a subscription and reads. So there are limits on the
// vacant resources, which are empty and watched only by visitors. Each counts toward the address that asked first.
const (
	maxVacant          = 50_000
	maxVacantOfAddress = 2_000

	postponeTime = 5 * time.Second
)

// vacancies counts the vacant resources.
type vacancies struct {
	holders   map[*resource]string // the address that each counts toward
	ofAddress map[string]int
	postponed []postponement // oldest first
}

// postponement is a visitor's watch that waits without a resource.
type postponement struct {
	watch *watch
	until time.Duration
}

func (r *resource) isVacant() bool { return r.seq == 0 && r.users == 0 && len(r.watches) > 0 }

// mayHold reports whether the limits let a watch keep its resource, which has just been read.
func (d *Dispatcher) mayHold(w *watch) bool {
	r, v := w.resource, &d.vacancies
	if !r.isVacant() || v.holders[r] != "" {
		return true
	}

	address := w.client.sock.UserID
	if !w.answer { // a poll that claims to have been answered has paid almost nothing
		d.o.Charge(address, 1)
	}
	if len(v.holders) >= maxVacant || v.ofAddress[address] >= maxVacantOfAddress {
		return false
	}

	v.holders[r] = address
	v.ofAddress[address]++

	return true
}

// settleVacancy stops counting a resource that is no longer vacant.
func (d *Dispatcher) settleVacancy(r *resource) {
	v := &d.vacancies

	address := v.holders[r]
	if address == "" || r.isVacant() {
		return
	}

	delete(v.holders, r)
	v.ofAddress[address]--

	if v.ofAddress[address] == 0 {
		delete(v.ofAddress, address)
	}
}

// postpone lets go of a watch's resource for a while.
func (d *Dispatcher) postpone(w *watch) {
	d.detach(w)
	w.state = postponed
	d.vacancies.postponed = append(d.vacancies.postponed, postponement{w, d.now + postponeTime})
}

// retryPostponed checks the watches again that have waited, as far as their addresses' request limits allow.
func (d *Dispatcher) retryPostponed() {
	v := &d.vacancies

	for len(v.postponed) > 0 && v.postponed[0].until <= d.now {
		switch w := pop(&v.postponed).watch; {
		case w.state == ended:
		case d.o.Admit(w.client.sock.UserID):
			w.unpaid, w.missed = false, true
			d.attach(w, w.resource.tag)
			d.suspend(w)
		default:
			v.postponed = append(v.postponed, postponement{w, d.now + postponeTime})
		}
	}
}

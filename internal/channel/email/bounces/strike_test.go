package bounces

import (
	"testing"
	"time"

	"herald/internal/delivery"
)

func unclear(age time.Duration, providerID string) Event {
	return Event{Address: home, Inconclusive: true, At: time.Now().Add(-age), ProviderID: providerID}
}

func TestSecondEmailsBounceSuppresses(t *testing.T) {
	for name, scene := range map[string]func(r *rig){
		"by time": func(r *rig) {
			r.mail("ana", home, 1, time.Hour)
			first := unclear(time.Minute, "")
			r.expect("ana failed 1", first)
			r.expect("", unclear(0, ""), Event{Address: home, Inconclusive: true})

			r.mail("ana", home, 2, 0)
			r.expect("", first)
			r.expect("ana failed 2, ana suppressed", unclear(0, ""))
		},
		"one email is reported again after the next": func(r *rig) {
			r.mail("ana", home, 1, time.Second)
			r.expect("ana failed 1", unclear(0, "a"))

			r.mail("ana", home, 2, 0)
			r.expect("", unclear(0, "a"))
			r.expect("ana failed 2, ana suppressed", unclear(0, "b"))
		},
		"both come late": func(r *rig) {
			r.mail("ana", home, 1, 72*time.Hour)
			r.mail("ana", home, 2, 70*time.Hour)
			r.expect("ana failed 2", unclear(2*time.Hour, "a"))
			r.expect("ana suppressed", unclear(0, "b"))
		},
		"only one was sent": func(r *rig) {
			r.mail("ana", home, 1, time.Hour)
			r.expect("ana failed 1", unclear(time.Minute, "a"), unclear(0, "b"))
		},
		"the notes have expired in between": func(r *rig) {
			r.mail("ana", home, 1, time.Hour)
			r.expect("ana failed 1", unclear(0, ""))

			r.check(r.client.Del(r.t.Context(), r.notesKey("ana")).Err())
			r.mail("ana", home, 2, 0)
			r.expect("ana failed 2, ana suppressed", unclear(0, ""))
		},
		"a full mailbox and a former address do not count": func(r *rig) {
			r.mail("ana", work, 1, 3*time.Hour)
			r.expect("ana failed 1", Event{Address: work, Inconclusive: true})
			r.mail("ana", home, 2, time.Hour)
			r.expect("ana failed 2", Event{Address: home})
			r.mail("ana", home, 3, 0)
			r.expect("ana failed 3", unclear(0, ""))
		},
		"a resend starts again": func(r *rig) {
			r.mail("ana", home, 1, time.Hour)
			r.expect("ana failed 1", unclear(time.Minute, ""))

			r.check(r.EndSuppression(r.t.Context(), "ana"))
			r.mail("ana", home, 1, 0)
			r.expect("ana failed 1", unclear(0, ""))
		},
		"shared address": func(r *rig) {
			r.mail("ana", home, 1, time.Hour)
			r.expect("ana failed 1", unclear(time.Minute, ""))

			r.mail("bo", home, 2, 0)
			r.expect("ana suppressed, bo failed 2, bo suppressed", unclear(0, ""))
		},
		"during SMTP": func(r *rig) {
			r.mail("ana", home, 1, 0)
			reject := func(eventID string) {
				r.check(r.Suppress(r.t.Context(), "ana", delivery.Outcome{Address: delivery.Fingerprint("ana", home), Inconclusive: eventID}))
			}

			reject("a")
			reject("a")
			r.expect("")

			reject("b")
			r.expect("ana suppressed")
		},
	} {
		t.Run(name, func(t *testing.T) { scene(newRig(t)) })
	}
}

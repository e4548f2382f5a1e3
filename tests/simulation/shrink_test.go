package simulation

import (
	"reflect"
	"slices"
)

// A shrinker looks for a smaller life that breaks the same rule, by delta debugging.
type shrinker struct {
	best   life
	fails  func(life) bool
	tries  int // how often a candidate is played, since a race may not show each time
	budget int // plays left
}

// shrink removes steps and options until none can go, or the budget of plays is spent.
func shrink(l life, f fault, budget int, fails func(life) bool) life {
	s := &shrinker{best: l, fails: fails, tries: 1, budget: budget}

	// A fault that does not show again at once is a race.
	if !s.try(l) {
		s.tries = 3
	}

	s.guess(f)

	for size := len(s.best.Steps) / 2; size > 1; size /= 2 {
		s.removeRuns(size)
	}

	s.removeRuns(1)
	s.simplify()
	s.removeRuns(1)

	return s.best
}

func (s *shrinker) try(l life) bool {
	for range s.tries {
		if s.budget == 0 {
			return false
		}

		s.budget--

		if s.fails(l) {
			s.best = l
			return true
		}
	}

	return false
}

// remove tries the life without the steps that match.
func (s *shrinker) remove(match func(step) bool) bool {
	l := s.best
	l.Steps = slices.DeleteFunc(slices.Clone(l.Steps), match)

	return len(l.Steps) < len(s.best.Steps) && s.try(l)
}

// guess begins with the steps that probably do not concern the fault.
func (s *shrinker) guess(f fault) {
	at := slices.IndexFunc(s.best.Steps, func(o step) bool { return o.ID == f.event })
	if at < 0 {
		return
	}

	e := s.best.Steps[at].Event

	otherEvent := func(o step) bool { return o.Do == publish && o.ID != f.event }
	otherItem := func(o step) bool {
		same := o.Event.Group == e.Group && o.Event.About == e.About && o.Event.Workspace == e.Workspace
		return otherEvent(o) && (e.Group == "" || !same)
	}

	if !s.remove(otherEvent) {
		s.remove(otherItem)
	}

	s.remove(func(o step) bool {
		personal := o.User != "" && o.Do != edit && o.Do != recall
		return personal && o.User != f.user
	})
}

func (s *shrinker) removeRuns(size int) {
	for end := len(s.best.Steps); end > 0; end -= size {
		run := s.best.Steps[max(0, end-size):end]

		s.remove(func(o step) bool {
			return slices.ContainsFunc(run, func(inRun step) bool { return inRun.ID == o.ID })
		})
	}
}

var (
	plainerSetups = []func(*setup){
		func(s *setup) { s.Nodes = 1 },
		func(s *setup) { s.Cluster = false },
		func(s *setup) { s.Catalogue = false },
		func(s *setup) { s.Rules = false },
		func(s *setup) { s.App = false },
		func(s *setup) { s.ShortSMS = false },
		func(s *setup) { s.Registered = nil },
	}

	plainerEvents = []func(*event){
		func(e *event) { e.Synonyms = false },
		func(e *event) { e.Batch = false },
		func(e *event) { e.Twice = false },
		func(e *event) { e.Except = nil },
		func(e *event) { e.Workspace = "" },
		func(e *event) { e.About = "" },
		func(e *event) { e.Group = "" },
		func(e *event) { e.Collapse = "" },
		func(e *event) { e.Urgency = "" },
		func(e *event) { e.Buttons = false },
		func(e *event) { e.Files = "" },
		func(e *event) { e.ReplyList = false },
		func(e *event) { e.Supersedes = false },
		func(e *event) {
			e.Email = false
			e.Files = ""
		},
		func(e *event) { e.Padding = 0 },
		func(e *event) { e.TTL = 0 },
		func(e *event) {
			if e.ScheduleKey == "" {
				e.Delay = 0
			}
		},
		func(e *event) { e.MoreSteps = nil },
		func(e *event) {
			e.Fallback = fallback{}
			e.MoreSteps = nil
		},
		func(e *event) { e.Fallback.Digest = 0 },
	}
)

// simplify tries the life without each setting, and without each option of its publishes.
func (s *shrinker) simplify() {
	change := func(apply func(*life)) {
		l := s.best
		l.Steps = slices.Clone(l.Steps)
		apply(&l)

		if !reflect.DeepEqual(l, s.best) {
			s.try(l)
		}
	}

	for _, plainer := range plainerSetups {
		change(func(l *life) { plainer(&l.setup) })
	}

	for _, plainer := range plainerEvents {
		change(func(l *life) {
			for i := range l.Steps {
				plainer(&l.Steps[i].Event)
			}
		})
	}
}

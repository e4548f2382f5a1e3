package notify

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// MaxSteps is how many steps a fallback can have.
const MaxSteps = 4

// parseFallback parses one step, or a list of steps.
func parseFallback(value []byte) (*Fallback, error) {
	if value[0] != '[' {
		step, err := parseStep(value)
		if err != nil {
			return nil, inside(fieldFallback, err)
		}

		return &step, nil
	}

	var steps []Fallback

	err := elements(value, func(i int, text []byte) error {
		if i == MaxSteps {
			return errStepCount
		}

		step, err := parseStep(text)
		if err != nil {
			return inside(fmt.Sprintf("%s[%d]", fieldFallback, i), err)
		}

		steps = append(steps, step)

		return nil
	})
	if err != nil {
		return nil, err
	}

	if i := slices.IndexFunc(steps, func(step Fallback) bool { return step.defaultVia }); i >= 0 && len(steps) > 1 {
		return nil, &FieldError{Field: fmt.Sprintf("%s[%d].via", fieldFallback, i), Problem: "is required if there are several steps"}
	}

	return joinSteps(steps)
}

var errStepCount = fmt.Errorf("must have 1 to %d steps", MaxSteps)

// joinSteps combines steps into one fallback. It sorts them by After.
func joinSteps(steps []Fallback) (*Fallback, error) {
	if len(steps) == 0 || len(steps) > MaxSteps {
		return nil, errStepCount
	}

	slices.SortStableFunc(steps, func(a, b Fallback) int { return cmp.Compare(a.After, b.After) })

	f := steps[0]
	for _, step := range steps[1:] {
		if i := slices.IndexFunc(step.Via, func(name string) bool { return f.StepVia(name) != nil }); i >= 0 {
			return nil, errors.New("names " + step.Via[i] + " in two steps, but a channel can be in only one")
		}

		f.Later = append(f.Later, step)
	}

	return &f, nil
}

// Steps yields the fallback itself, which is also its first step, and then the later steps. f may be nil.
func (f *Fallback) Steps(yield func(*Fallback) bool) {
	if f == nil || !yield(f) {
		return
	}

	for i := range f.Later {
		if !yield(&f.Later[i]) {
			return
		}
	}
}

// StepVia returns the step that uses a channel, or nil. f may be nil.
func (f *Fallback) StepVia(channel string) *Fallback {
	for step := range f.Steps {
		if slices.Contains(step.Via, channel) {
			return step
		}
	}

	return nil
}

// Channels returns the channels of all steps. The caller must not modify the result. f may be nil.
func (f *Fallback) Channels() []string {
	if f == nil {
		return nil
	}

	channels := slices.Clip(f.Via)
	for _, step := range f.Later {
		channels = append(channels, step.Via...)
	}

	return channels
}

// LastAfter returns the After of the last step, or 0 if f is nil.
func (f *Fallback) LastAfter() (after time.Duration) {
	for step := range f.Steps {
		after = step.After
	}

	return after
}

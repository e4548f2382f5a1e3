package email

import "herald/internal/delivery"

// GroupEvent is an event of a group that a later one has replaced.
type GroupEvent = delivery.GroupEvent

// Events returns the item and then Earlier.
func (it Item) Events() []Item { return append([]Item{it}, it.Earlier...) }

// dropAuthor is for an event without an actor, whose frame still names those of the events before it.
func (it *Item) dropAuthor() {
	it.Author, it.AuthorAvatar = it.fromName, it.ownAvatar
}

// addEarlier lists a group's events below its item. If they all say what the item says, as likes do, it lists none.
func (it *Item) addEarlier(events []GroupEvent, l Letter, w *Words, t *Template) error {
	var earlier []Item
	differs := false
	for _, event := range events {
		e, err := item(event.Frame, l, w)
		if err != nil {
			return err
		}

		if !event.HasActor && e.events != 1 {
			e.dropAuthor()
		}
		e.Actors = e.Author

		differs = differs || e.Title != it.Title || e.Text != it.Text || t.distinction(e.frame, l) != t.distinction(it.frame, l)
		if e.Title == it.Title && e.Text != "" {
			e.Title = ""
		}
		earlier = append(earlier, e)
	}
	if len(events) > 0 && !differs {
		it.Author, it.AuthorAvatar = it.Actors, it.Avatar
		it.alike = earlier

		if it.events > it.actorCount { // the names do not tell how many there are
			it.Repeats = w.count(w.Email.Notifications, it.events)
		}

		return nil
	}

	it.Earlier = earlier
	if rest := it.events - 1 - len(earlier); rest > 0 {
		it.MoreEarlier = w.count(w.Email.More, rest)
	}

	return nil
}

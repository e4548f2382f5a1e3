package pubsub

import (
	"context"
	"strings"
)

// A node subscribes for names. A name is a user's ID, or resourceMark and the tag of a live resource. Routing treats both
// alike, apart from their channels.
const (
	resourceMark = "\n"     // no user ID contains a control character
	liveMark     = "!live:" // user:!live:<tag>:events carries a live resource's messages
	// TagSeparator is part of each resource's tag, and of no escaped user ID.
	TagSeparator = "/"
)

// Resources are the live resources that are watched on this node. No method may block, and all must be safe for
// concurrent use.
type Resources interface {
	// Receive gets a message from a resource's channel, and reports whether the resource is watched. Both strings are
	// valid until it returns.
	Receive(tag, payload string) (watched bool)
	// Missed gets the resources whose messages may have been missed; nil means all.
	Missed(tags []string)
	Watched(tag string) bool
	Tags() []string
}

// FollowResource is Follow for a live resource. Call it once Resources lists the tag, and before the resource is read.
func (b *Bus) FollowResource(ctx context.Context, tag string) error {
	return b.Follow(ctx, resourceMark+tag)
}

// ResourceChannel returns the command and the channel with which a script announces a change of a live resource. The
// resource's keys must have tag as their hash tag.
func (b *Bus) ResourceChannel(tag string) (command, channel string) {
	if b.Sharded() {
		return "SPUBLISH", b.names.shardedChannel(tag)
	}

	return "PUBLISH", b.names.Head + liveMark + tag + ChannelSuffix
}

// resource handles a message from a live resource's channel.
func (r *receiver) resource(tag, payload string) {
	if r.h.Resources == nil || !r.h.Resources.Receive(tag, payload) {
		r.sub.unwatched.Add(1)
	}
}

// withResources returns handlers whose Users and Missed cover the names of resources too.
func (h Handlers) withResources() Handlers {
	if h.Resources == nil {
		return h
	}

	inner := h
	h.Users = allNames{inner.Users, inner.Resources}

	h.Subscribed = func() {
		inner.Subscribed()
		inner.Resources.Missed(nil)
	}

	h.Missed = func(names []string) {
		var userIDs, tags []string
		for _, name := range names {
			if tag, ok := strings.CutPrefix(name, resourceMark); ok {
				tags = append(tags, tag)
			} else {
				userIDs = append(userIDs, name)
			}
		}

		if names == nil || userIDs != nil {
			inner.Missed(userIDs)
		}
		if names == nil || tags != nil {
			inner.Resources.Missed(tags)
		}
	}

	return h
}

// allNames lists the local users and the watched resources as one set of names.
type allNames struct {
	users     Users
	resources Resources
}

func (a allNames) UserIDs(f func(name string) bool) {
	for _, tag := range a.resources.Tags() {
		if !f(resourceMark + tag) {
			return
		}
	}

	a.users.UserIDs(f)
}

func (a allNames) Connections(name string) int {
	if tag, ok := strings.CutPrefix(name, resourceMark); ok && a.resources.Watched(tag) {
		return 1
	}

	return a.users.Connections(name)
}

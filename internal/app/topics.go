package app

import (
	"herald/internal/recipients/topics"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// topicMembers stores the members of topics.
func topicMembers(g *Gateway) module.Module {
	g.topics = topics.New(g.commands, topics.Options{Keys: g.keys, Budget: g.budget, AwaitReplicas: g.broker.AwaitReplicas})

	return api.Topics(api.TopicsDeps{
		Store:      g.topics,
		Broadcasts: func() api.TopicBroadcasts { return g.broadcasts },
	})
}

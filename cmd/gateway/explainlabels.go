package main

import (
	"cmp"
	"encoding/json"
	"net/http"
	"regexp"

	"herald/internal/net/listen"
	"herald/internal/operate/explain"
)

// channelLabels has the label of each custom channel that has one, by the channel's name.
type channelLabels map[string]string

// askLabels returns no labels if the gateway does not tell them, and the channels then keep their names.
func (x explainCommand) askLabels(transport *http.Transport, address, key string) channelLabels {
	req, err := http.NewRequest(http.MethodGet, "http://"+listen.Dialable(address)+"/key.json", nil)
	if err != nil {
		return nil
	}

	var info struct{ ChannelLabels channelLabels }

	body, _, _ := x.send(transport, req, address, key)
	_ = json.Unmarshal(body, &info)

	return info.ChannelLabels
}

// channelMention matches the places where the timeline's sentences name channels, as withChannelLabels in web/admin/format.js does.
var (
	channelMention = regexp.MustCompile(`\b(via|channel|turn on) ((?:[a-z]+(?:,| or| and) )*[a-z]+)\b`)
	lowercaseWord  = regexp.MustCompile(`[a-z]+`)
)

func (l channelLabels) inSentence(sentence string) string {
	return channelMention.ReplaceAllStringFunc(sentence, func(mention string) string {
		parts := channelMention.FindStringSubmatch(mention)
		names := lowercaseWord.ReplaceAllStringFunc(parts[2], func(name string) string { return cmp.Or(l[name], name) })

		return parts[1] + " " + names
	})
}

// applyTo replaces the names in Herald's own sentences, and leaves the notification's title alone.
func (l channelLabels) applyTo(a *explain.Answer) {
	a.Text = l.inSentence(a.Text)
	a.Advice = l.inSentence(a.Advice)
	if a.Channels == nil {
		return
	}

	labelled := explain.Steps{}
	for name, step := range *a.Channels {
		step.Detail = l.inSentence(step.Detail)
		labelled[l.uniqueLabel(name, *a.Channels)] = step
	}

	a.Channels = &labelled
}

// uniqueLabel adds the channel's name to a label that could also mean another of the channels.
func (l channelLabels) uniqueLabel(name string, steps explain.Steps) string {
	label := cmp.Or(l[name], name)

	for other := range steps {
		if other != name && label != name && cmp.Or(l[other], other) == label {
			return label + " (" + name + ")"
		}
	}

	return label
}

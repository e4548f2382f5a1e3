package explain

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"herald/internal/notify/via"
)

const thenResend = " Then resend it on the failures page, or with " + resendRoute + "."

// namesInResponse matches the URLs, email addresses and IP addresses in a service's response. They are removed before
// the response is compared with the rules, because a word inside them could match a rule by accident.
var namesInResponse = regexp.MustCompile(`https?://\S+|[^\s(:]*@[\pL\pN._-]+|\b\d+(\.\d+){3}\b`)

// ruleFor returns the first of a channel's via.Rejection rules that matches a service's response, if any does.
func ruleFor(channel, response string) (_ via.Rejection, known bool) {
	response = namesInResponse.ReplaceAllString(response, "")

	for _, rule := range wordingOf(channel).Rejections {
		if rule.Pattern.MatchString(response) {
			return rule, true
		}
	}

	return via.Rejection{}, false
}

// adviceOnFailure returns advice about a failed delivery on a channel. The channel's receivers, such as a user's
// browsers, may have failed for different reasons, so it combines the advice for all of them.
func adviceOnFailure(channel string, s Step) string {
	responses := []string{s.response}
	for _, id := range slices.Sorted(maps.Keys(s.Receivers)) {
		responses = append(responses, s.Receivers[id].response)
	}

	var sentences []string
	ending := ""
	for _, response := range responses {
		rule, known := ruleFor(channel, response)
		if rule.Resend {
			ending = thenResend
		}
		if known && !slices.Contains(sentences, rule.Advice) {
			sentences = append(sentences, rule.Advice)
		}
	}

	if len(sentences) == 0 {
		return "Act on the error of " + wordingOf(channel).Service + "." + thenResend
	}

	return strings.Join(sentences, " ") + ending
}

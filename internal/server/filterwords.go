package server

import (
	"regexp"
	"slices"
	"strings"

	"herald/internal/server/api/module"
)

// filterWords are the words that mark a parameter's name as a filter, by the type of filter. Proxies and HTTP libraries
// add parameters of their own, so a name without any of these words is not treated as a filter.
var filterWords = map[module.Filter][]string{
	module.DryRun:     strings.Fields(`dry dryrun preview`),
	module.Parts:      strings.Fields(`only except exclude keep skip channel`),
	module.Events:     strings.Fields(`event`),
	module.Recipients: strings.Fields(`user username uid member recipient subscriber topic`),
	module.Items: strings.Fields(`notification item message broadcast about kind type category categories group thread
		collapse tag label field priority severity urgency title text team project scope
		read unread seen unseen archived scheduled state status active inactive expired stale current other
		before after since until upto older olderthan newer age day date created limit count first last oldest newest
		filter q query search where match prefix pattern select include remove recall`),
	module.Workspaces: strings.Fields(`workspace tenant org organization account`),
	module.Devices: strings.Fields(`device session sid handle endpoint subscription app platform installation
		registration push fcm apns expo`),
	module.DeviceTraits: strings.Fields(`token cookie os provider browser agent ip url name address environment
		sandbox bundle model`),
}

// addressWords are the words that mark a parameter's name as a filter on an address or a device. Such a parameter asks
// to change only one address of a contact, or only one subscription of a topic.
var addressWords = map[module.Filter][]string{
	module.Addresses:     strings.Fields(`email phone address`),
	module.Subscriptions: strings.Fields(`token subscription endpoint device push`),
}

var (
	// contextWords occasionally name a filter, but more often just describe the request. A parameter that matches only
	// these words may cause a warning, but is never rejected.
	contextWords = strings.Fields(`id uuid key client locale email phone service host from to delay deliver ttl fallback`)

	// refWords mark a filter only on routes that have the parameter "ref". On other routes, such a parameter is assumed
	// to be an HTTP referrer.
	refWords = strings.Fields(`ref reference comment`)

	// auditWords say who made the request, as in actorUserId or created_by.
	auditWords = strings.Fields(`actor admin operator requester by`)

	// selectingWords always mark a filter, even next to one of auditWords, as in except_admins.
	selectingWords = strings.Fields(`dry dryrun preview only except exclude include keep skip filter where match select
		other inactive expired stale before after since until older newer`)

	// metaWords name an object that describes the request. The fields of such an object are not filters.
	metaWords = strings.Fields(`meta metadata audit context reason trace auth header`)

	// harmlessWords mark a parameter that is never a filter. They come from tracing, cache busting, proxies'
	// credentials and logout links, as in trace_id, api_key or returnTo.
	harmlessWords = strings.Fields(`trace span request req correlation idempotency utm cache csrf xsrf
		authenticity api access auth amz redirect return reason`)

	// harmlessNames are jQuery's cache buster, Laravel's CSRF token, and the parameters with which API gateways identify
	// their caller.
	harmlessNames = []string{"_", "_token", "subscription-key", "appkey", "appname"}
)

var (
	wordOfName = regexp.MustCompile(`[A-Z]*[a-z]+|[A-Z]+`)
	bareID     = regexp.MustCompile(`^(uu)?ids?$`)
	dateOrID   = regexp.MustCompile(`^(\d|$)`)
)

// unspecifiedIDs are the filter types assumed for a parameter such as "ids", whose name does not say whether it lists
// items or users.
const unspecifiedIDs = module.Items | module.Recipients

// meaning returns the filters that a parameter appears to ask for. The result suspect reports whether ignoring the
// parameter deserves a warning.
func (p parameter) meaning() (filters module.Filter, suspect bool) {
	words := p.words()
	joined := strings.Join(words, "")
	has := hasWord

	// A nested object may hold any data, so only the most obvious names count as filters there.
	if p.nested {
		has = hasPlainWord
		words = slices.DeleteFunc(words, func(word string) bool { return word == "about" })
	}

	switch {
	case p.isHarmless():
		return 0, false
	case isAudit(words):
		return 0, true
	case bareID.MatchString(joined):
		return unspecifiedIDs, true
	case joined == "useragent" && (!p.nested || len(words) > 1):
		return module.DeviceTraits, true
	case (joined == "from" || joined == "to") && dateOrID.MatchString(p.value):
		return module.Items, true
	}

	// Drop a trailing "name". That word is listed under module.DeviceTraits in filterWords, so workspace_name would
	// otherwise count as a filter on devices as well as on workspaces.
	if len(words) > 1 && words[len(words)-1] == "name" {
		words = words[:len(words)-1]
	}

	for filter, list := range filterWords {
		if has(words, list) {
			filters |= filter
		}
	}

	switch {
	case filters == module.DryRun && (p.value == "false" || p.value == "0"):
		return 0, true
	case filters == 0 && p.list:
		return unspecifiedIDs, true
	}

	for filter, list := range addressWords {
		if hasPlainWord(words, list) {
			filters |= filter
		}
	}

	return filters, filters != 0 || hasWord(words, contextWords)
}

// isHarmless reports whether p is a parameter that API gateways and HTTP libraries add to requests.
func (p parameter) isHarmless() bool {
	return slices.Contains(harmlessNames, p.name) || hasWord(p.words(), harmlessWords)
}

func isAudit(words []string) bool {
	return hasWord(words, auditWords) && !hasPlainWord(words, selectingWords)
}

// describesRequest reports whether p names an object of metadata, such as who made the request and why.
func (p parameter) describesRequest() bool {
	words := p.words()
	return isAudit(words) || (hasPlainWord(words, metaWords) && !hasPlainWord(words, selectingWords))
}

// words splits the parameter's name into lower-case words.
func (p parameter) words() []string {
	words := wordOfName.FindAllString(p.name, -1)
	for i, word := range words {
		words[i] = strings.ToLower(word)
	}

	return words
}

// hasWord is like hasPlainWord, but also finds compounds such as "groupkey" and "topicname".
func hasWord(words, list []string) bool {
	return hasPlainWord(words, list) || hasStem(words, list, "key", "name")
}

// hasPlainWord reports whether any of words is in list. A word may have a suffix such as "s" or "id", so "users" and
// "userid" both match "user".
func hasPlainWord(words, list []string) bool {
	return hasStem(words, list, "", "s", "es", "id", "ids", "token")
}

func hasStem(words, list []string, suffixes ...string) bool {
	for _, word := range words {
		for _, suffix := range suffixes {
			stem, ok := strings.CutSuffix(word, suffix)
			if ok && slices.Contains(list, stem) {
				return true
			}
		}
	}

	return false
}

package sdk_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A section groups the methods of one task. The names match in any language's spelling, and each page has those that
// its SDK has. The entries that no section names are the page's types.
type section struct{ title, guide, names string }

var sections = []section{
	{"Create a client", "", "Herald New Client Overview"},
	{"Send notifications", "[sending](../publishing.md) and [scheduling](../scheduling.md)",
		"notify notifyBatch listScheduled cancelScheduled cancelScheduledByKey"},
	{"Edit and delete notifications", "[editing](../editing.md) and [groups](../groups.md)",
		"updateNotification updateAbout recallNotification recallEvent recallAbout recallAboutForUser"},
	{"Read and mark the inbox", "[resources](../resources.md)",
		"listInbox countInbox markRead markNotifications"},
	{"Check delivery and presence", "[receipts](../receipts.md)",
		"getNotification getPresence queryPresence"},
	{"Update live pages", "[live resources](../live.md)",
		"updateLive appendLive liveWriter changeLiveAccess getLive deleteLive revokeLiveAccess"},
	{"Manage topics", "[topics](../topics.md)",
		"addMembers removeMembers changeMembers listMembers listTopics deleteTopic deleteTopicAndSendPending"},
	{"Manage broadcasts", "[announcements and broadcasts](../announcements.md)",
		"getBroadcast listBroadcasts listAllBroadcasts updateBroadcast recallBroadcast recallBroadcastEvent"},
	{"Manage workspaces", "[workspaces](../workspaces.md)",
		"setWorkspace getWorkspace deleteWorkspace leaveWorkspace recallWorkspace"},
	{"Manage preferences and mutes", "[preferences](../preferences.md) and [resources](../resources.md)",
		"getPreferences setPreferences updatePreferences getWorkspacePreferences setWorkspacePreferences " +
			"updateWorkspacePreferences getPreferenceOptions invalidatePreferences mute unmute listMutes"},
	{"Manage email addresses", "[email](../email.md), [bounces](../bounces.md) and [unsubscribes](../unsubscribes.md)",
		"setContact getContact deleteContact searchContacts reportEmailEvent resubscribe"},
	{"Manage push devices", "[mobile push](../mobile-push.md) and [Web Push](../push.md)",
		"registerDevice listDevices removeDevice removeDevices listPushSubscriptions removePushSubscription " +
			"removePushSubscriptions"},
	{"Log users in and out", "[authentication](../login.md) and [sessions](../sessions.md)",
		"userToken createSession updateSession listSessions revokeSession revokeSessions logoutUser"},
	{"Receive webhooks", "[webhooks](../webhooks.md)",
		"verifyWebhook"},
	{"Support your users", "[troubleshooting](../troubleshooting.md)",
		"getTimeline getFailures getKindStats exportUser eraseUser"},
	{"Pause, discard and resend", "[pausing and resending](../pause-sending.md)",
		"getSending pauseSending resumeSending discardMessages resendNotification resendAndLiftSuppression"},
	{"Handle errors", "", "HeraldError Error"},
}

const (
	proseWidth   = 100
	codeWidth    = 76
	exampleLabel = "**Example**"
)

// hasName reports whether a section's name means this entry. The method mute does not mean the type Mute.
func (e entry) hasName(name string) bool {
	if e.Signature == nil {
		return e.Name == name
	}

	return strings.EqualFold(strings.ReplaceAll(e.Name, "_", ""), name)
}

func (s section) choose(entries []entry) (chosen []entry) {
	for name := range strings.FieldsSeq(s.names) {
		if i := slices.IndexFunc(entries, func(e entry) bool { return e.hasName(name) }); i >= 0 {
			chosen = append(chosen, entries[i])
		}
	}

	return chosen
}

func hasSection(e entry) bool {
	return slices.ContainsFunc(sections, func(s section) bool { return s.choose([]entry{e}) != nil })
}

// A layout collects the blocks of a page.
type layout struct {
	reference

	methods map[string]string // anchors by name
	types   map[string]string // likewise
	blocks  []string
}

func (r reference) render(entries []entry) string {
	types := slices.DeleteFunc(slices.Clone(entries), hasSection)
	slices.SortFunc(types, func(a, b entry) int { return strings.Compare(a.Name, b.Name) })

	l := &layout{reference: r}
	l.findAnchors(entries)

	l.add(fmt.Sprintf("<!-- Generated from the doc comments in %s. Do not edit. To write it, run\n%s -->", r.source, r.command()))
	l.add(strings.ReplaceAll(r.introduction, "~", "`"))
	l.addContents(entries)

	for _, s := range sections {
		l.add("## " + s.title)
		if s.guide != "" {
			l.add(wrap("Read more about " + s.guide + "."))
		}

		for _, e := range s.choose(entries) {
			l.addEntry(e)
		}
	}

	l.add("## Types")
	l.add(wrap(r.aboutTypes))
	for _, e := range types {
		l.addEntry(e)
	}

	return strings.Join(l.blocks, "\n\n") + "\n"
}

func (l *layout) findAnchors(entries []entry) {
	l.methods = map[string]string{}
	l.types = map[string]string{}

	for _, e := range entries {
		anchor := strings.ToLower(e.Name)
		sharesAnchor := func(other entry) bool { return other.Signature != nil && strings.EqualFold(other.Name, e.Name) }

		switch {
		case e.Signature != nil:
			l.methods[e.Name] = anchor
		case slices.ContainsFunc(entries, sharesAnchor): // the method comes first
			l.types[e.Name] = anchor + "-1"
		default:
			l.types[e.Name] = anchor
		}
	}
}

func (l *layout) add(block string) { l.blocks = append(l.blocks, block) }

func (l *layout) addCode(code string) { l.add("```" + l.fence + "\n" + code + "\n```") }

func (l *layout) addContents(entries []entry) {
	table := "| Task | Methods |\n|---|---|"

	for _, s := range sections {
		var names []string
		for _, e := range s.choose(entries) {
			names = append(names, "`"+e.Name+"`")
		}

		table += fmt.Sprintf("\n| %s | %s |", s.title, l.withLinks(strings.Join(names, ", "), ""))
	}

	l.add(table)
	l.add("The [types](#types) follow the methods, in alphabetical order.")
}

func (l *layout) addEntry(e entry) {
	l.add("### " + e.Name)

	if e.Signature != nil {
		l.addCode(e.Signature.format(l.indent))
	}

	for paragraph := range strings.SplitSeq(e.Doc, "\n\n") {
		l.add(wrap(l.withLinks(paragraph, e.Name)))
	}

	if e.Definition != "" {
		l.addCode(e.Definition)
	}

	l.addTable("Parameter", e.Parameters, e.Name)
	l.addTable("Field", e.Fields, e.Name)
	l.addTable("Method", e.Methods, e.Name)

	if e.Result != nil {
		l.add(wrap("**Returns** " + l.linkType(e.Result.Type) + ". " + l.withLinks(e.Result.Doc, e.Name)))
	}

	if len(e.Types) > 0 {
		var links []string
		for _, name := range e.Types {
			links = append(links, l.linkType(name))
		}

		l.add(wrap("**Types:** " + strings.Join(links, ", ")))
	}

	if e.Example != "" {
		l.add(exampleLabel)
		l.addCode(e.Example)
	}
}

func (l *layout) addTable(title string, members []member, owner string) {
	if len(members) == 0 {
		return
	}

	table := "| " + title + " | Type | Description |\n|---|---|---|"
	cell := func(text string) string {
		return strings.ReplaceAll(strings.Join(strings.Fields(text), " "), "|", `\|`)
	}

	for _, m := range members {
		table += fmt.Sprintf("\n| `%s` | %s | %s |", m.Name, cell(l.linkType(m.Type)), cell(l.withLinks(m.Doc, owner)))
	}

	l.add(table)
}

var (
	identifier = regexp.MustCompile(`[\w.]+`)
	nameInCode = regexp.MustCompile("`\\w+`")
	word       = regexp.MustCompile("(?:`[^`]*`|\\[[^\\]`]*\\]|\\S)+") // code and links stay on one line
)

// linkType returns a type as code, which links to the first of the SDK's types that it names.
func (l *layout) linkType(code string) string {
	for _, name := range identifier.FindAllString(code, -1) {
		if anchor := l.types[name]; anchor != "" {
			return fmt.Sprintf("[`%s`](#%s)", code, anchor)
		}
	}

	return "`" + code + "`"
}

// withLinks links the names of entries in a text, except for the name of the entry that the text belongs to.
func (l *layout) withLinks(text, owner string) string {
	return nameInCode.ReplaceAllStringFunc(text, func(code string) string {
		name := strings.Trim(code, "`")

		anchor := cmp.Or(l.methods[name], l.types[name])
		if anchor == "" || name == owner {
			return code
		}

		return fmt.Sprintf("[%s](#%s)", code, anchor)
	})
}

func (s signature) format(indent string) string {
	line := s.Start + strings.Join(s.Parameters, ", ") + s.End
	if len(line) <= codeWidth || len(s.Parameters) == 0 {
		return line
	}

	return s.Start + "\n" + indent + strings.Join(s.Parameters, ",\n"+indent) + ",\n" + s.End
}

// wrap breaks the lines of a paragraph, or of each item of a list.
func wrap(paragraph string) string {
	var lines []string

	for item := range strings.SplitSeq(strings.ReplaceAll(paragraph, "\n- ", "\n\n- "), "\n\n") {
		indent := ""
		if strings.HasPrefix(item, "- ") {
			indent = "  "
		}

		for i, w := range word.FindAllString(item, -1) {
			switch last := len(lines) - 1; {
			case i == 0:
				lines = append(lines, w)
			case len(lines[last])+1+len(w) > proseWidth:
				lines = append(lines, indent+w)
			default:
				lines[last] += " " + w
			}
		}
	}

	return strings.Join(lines, "\n")
}

// Package fallback is best read starting with handle.go, which handles the fallbacks that are due. send.go carries out
// each channel's decision to send, wait or skip. message.go queues or sends one message, and record.go stores the
// outcome.
//
// # From a due fallback to a sent email
//
// Every channel takes the same path as an email, with its own queue and gate.
//
//  1. The publish script has left an entry in a delayed queue. When its time comes, package delayed claims the entry
//     for one node, and passes it to handle.go.
//  2. Package sendpolicy loads the facts for each channel: the receipt, the audience and the preferences. A pure
//     function of those facts returns a verdict, which is send, wait or skip, with a reason.
//  3. message.go puts the entry into the channel's queue, which serves sources in round-robin order. A channel that
//     has no rate limit and no backlog is called at once instead.
//  4. When its turn comes, the entry goes through steps 1 and 2 once more, because the user may have read the
//     notification meanwhile.
//  5. The channel's delivery.Gate allows the attempt unless its circuit breaker is open.
//  6. The channel builds the message and sends it. It translates the reply into a result, which says whose fault a
//     failure was, and keeps no state about failures. The gate compares that result with its other attempts. It may
//     pause the channel, or conclude that a rejection was not really about this recipient.
//  7. record.go writes the receipt, the user's journal and the counters. Only then does the entry leave the queue, or
//     return to it for a retry.
//
// Entries that were claimed together go through these steps together, and share each write to Redis and its sync to
// disk (redisx.Batch). An entry is claimed only when a connection is free to send it.
//
// A digest is one message with several verdicts, and a resend starts at step 3. sendpolicy/group.go combines a group's
// events into one message.
//
// A custom channel does not use the webhooks' outbox, where one 429 response would hold back every message. The list
// of channels is process-wide, so package app declares the custom ones before the rules and the kinds file are parsed.
// A user's links to custom channels are part of their general preferences (recipients/linked.go).
//
// # Steps, series and attachments
//
// Each step of a fallback is an ordinary entry in the delayed queue, written when the notification is published
// (broker/latersteps.lua). No step waits for another, so a crash between two steps needs no special recovery. On a
// Cluster, each step has its own reference to the notification.
//
// Notifications that replace each other with the same fallback form an inbox.Series, whose record has a constant size.
// Each notification keeps its own queue entry, which names the series. A due entry follows the record to the newest
// notification, and claims the message on its channel (series.go), which ends the other entries up to that
// notification. While messages are held, an entry whose notification was replaced ends early if another has a place
// already.
//
// Attachments are a field of the body's hash (package emailcontent), so whatever deletes a body deletes its files. The
// email's ID ends with their size, which tells a digest that they exist without reading them. A digest passes such
// notifications to a further window, which sends its oldest one each time that it closes (sequence.go).
//
// # Why a message waits
//
// A message waits in one of two ways. Quiet hours (delivery.Decide) put it aside, and an alarm brings it back when they
// end (quiet.go). Every other rule puts it into a digest window, whose timer sends all members as one message
// (window.go). Either way, it is decided again after the wait. Quiet hours use a window too on channels with the trait
// QuietDigest. A lane is what keeps a user's windows apart, such as a workspace or an hour.
//
// When a window closes, the planner (sendpolicy/plan.go) chooses each move without I/O. close.go applies the moves to
// Redis, and the timeline's forecast applies them in memory. These rules use windows:
//
//   - A digest or an email schedule (sendpolicy/schedule.go) waits for the fallback's digest, the user's interval, or
//     the user's digest time.
//   - The user's pause (sendpolicy/pause.go) waits for its end, or for the digest time after a paused day. A long pause
//     sends summaries in between, and pause.go moves the window if the user resumes early. Only Scheduled channels such
//     as email wait. Other personal channels skip the message.
//   - The flood limit (sendpolicy/flood.go) waits for the limit's period.
//   - Invitations and required texts (sendpolicy/order.go) wait until the earlier ones have been sent. They share one
//     window, which stays open and sends them one at a time (sequence.go).
//
// Package recipients works out whether a user is in quiet hours. For open pages, its obey.lua marks the notification,
// hub/quiet.go holds it, and package stream/quiet releases it.
//
// The operator's pause and a failing service are different: they stop a channel's whole queue, at step 4 or 5. Gates
// are per node, so each node learns from package sendcontrol that an operator has resumed sending. It then lets its
// failing channels try again, and makes their postponed messages due (delivery/resume.go).
//
// # Adding a rule
//
// To add a reason to skip, add a case to delivery.Decide, and its words to the map because, in the same file. To add a
// reason to wait in a window, use the user's pause as the model:
//
//  1. Write the rule next to applyPause in package sendpolicy. Call it wherever applyPause is called: once for single
//     notifications, and once for groups. The verdict's reason stays InDigest, and a flag such as HeldByPause says
//     which rule applied.
//  2. Load the rule's facts in sendpolicy/load.go. Extend the closure mayJoin there, or different workspaces will share
//     a window.
//  3. If the rule needs windows of its own, extend digests.Lane and timerOf.
//  4. If the rule can hold a message again when its window closes, add a case to sendpolicy.Next, and a row to
//     TestMovesOfAClosingWindow.
//  5. Give the timeline words for the new reason, in explain/forecast.go.
package fallback

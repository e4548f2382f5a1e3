package email

import (
	"regexp"

	"herald/internal/notify/via"
)

const (
	correctAddress = "Check the address against the mail server's error, and correct it with PUT /users/<id>/contact."
	authorizeEmail = "The reply blames the sender. Check HERALD_EMAIL_FROM, its domain's SPF, DKIM and DMARC records, and your mail provider's account."
)

var timelineWords = via.Words{
	Message:  "email",
	Receiver: "address",
	Service:  "the mail server",
	None:     "No email address is stored for the user",
	NoneThen: "No email address was stored for the user",
	Add:      "Store an address with PUT /users/<id>/contact.",
	Has:      "An address is stored now, so later notifications can be emailed.",
	Rejections: []via.Rejection{
		{Pattern: regexp.MustCompile(errFilesGone.Error()), Advice: "A resend cannot bring the files back, so publish the notification again."},
		{Pattern: regexp.MustCompile(filesRejected), Advice: "The mail server rejects the size or type of a file. Publish again with other files, or send a link."},
		via.WhenResponse(`\boauth\b|basic auth\w* is`, "The mail server rejected the gateway's login. Set up OAuth or renew its token; gateway doctor checks it."),
		via.WhenResponse(`sender (address|verify|rejected)|\b5\.1\.[78]\b`, authorizeEmail),
		via.WhenResponse(`suppress(ion|ed)|inactive recipient`, "Your mail provider has the recipient on its own suppression list. Find out why there, and remove the entry."),
		via.WhenResponse(`\b5\.2\.12[12]\b|receiving mail (too quickly|at a rate)`, "The mailbox is getting too much mail at once. Wait an hour."),
		via.WhenResponse(`\b5\.4\.(6|14)\b|(mail|routing|forwarding) loop`, "The recipient's mail is forwarded in a loop. Ask the user to have that fixed."),
		via.WhenResponse(`\b5\.(1\.(1|2|3|6|10)|4\.(4|310))\b|\b(no|get) mx\b`, correctAddress),
		via.WhenResponse(`\b[45]\.2\.2\b|(mailbox|inbox|user) ?(is )?full|over ?quota|mailbox (quota|size)|storage`, "The mailbox is full. Ask the user to make room."),
		via.WhenTooLarge(`\b5\.(2\.3|3\.4)\b|too ?(large|big)|message (size|too long)`),
		via.WhenResponse(`\b(spf|dkim|dmarc|sender|reputation|client host|spamhaus)\b|(black|block) ?list|authenticat|not verified`, authorizeEmail),
		via.WhenResponse(`\b5\.6\.\d|\b(spam|virus|malware|content|unsolicited|phishing)`,
			"A filter rejected the content. Check the notification's text and links and your domain's SPF, DKIM and DMARC records, or have the filter allow your mail."),
		via.WhenResponse(`(unknown|no such|invalid|illegal|unroute?able) ?(user|mailbox|recipient|address|domain)|(user|mailbox|recipient) (is )?(unknown|not found|disabled)|not exist`, correctAddress),
		via.WhenResponse(`\b5\.7\.\d|block|policy|relay(ing)? (access )?(denied|not)`, "A policy of the mail server blocked it. Ask the server's operator to allow your mail."),
		via.WhenResponse(`\b5\.(1\.\d+|2\.1)\b|mailbox unavailable|address (rejected|contains)`, correctAddress),
	},
}

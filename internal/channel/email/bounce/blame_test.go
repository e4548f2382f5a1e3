package bounce

import (
	"encoding/json"
	"fmt"
	"testing"
)

// replies are shortened. One without a source is from memory or made up, and none was obtained from the service.
var replies = map[string]Blame{
	// Gmail. Rates, 5.1.1 and the quota: support.google.com/a/answer/3726730, smtpfieldmanual.com/provider/google.
	"550-5.1.1 The email account that you tried to reach does not exist. Please try\r\n550 5.1.1 again":        Address,
	"550 5.2.1 The email account that you tried to reach is disabled.":                                         Address,
	"550-5.2.1 The email account that you tried to reach is\r\n550 5.2.1 inactive. - gsmtp":                    Address,
	"553 5.1.3 The recipient address <a@b.example> is not a valid RFC 5321 address.":                           Address,
	"553 5.1.2 We weren't able to find the recipient domain.":                                                  DNS,
	"DNS Error: DNS type 'mx' lookup of gmial.example responded with code NXDOMAIN":                            DNS,
	"450 4.2.1 The user you are trying to contact is receiving mail too quickly.":                              Other,
	"550 5.2.1 The user you are trying to contact is receiving mail too quickly.":                              Other,
	"550-5.2.1 The user you are trying to contact is receiving mail at a\r\n550 5.2.1 rate that prevents more": Other,
	"452 4.2.2 The email account that you tried to reach is over quota.":                                       Other,
	"552 5.2.2 The recipient's inbox is out of storage space and inactive.":                                    Other,
	"550 5.7.1 This message violates example.com email policy. - gcdp":                                         Other,
	"550 5.7.26 This mail has been blocked because the sender is unauthenticated.":                             Other,
	"553 5.1.7 The sender address <a@b.example> is not a valid RFC 5321 address.":                              Other,

	// Microsoft. 4.3.2 and 4.4.7:
	// learn.microsoft.com/exchange/troubleshoot/email-delivery/ndr/non-delivery-reports-in-exchange-online.
	"550 5.4.1 Recipient address rejected: Access denied. AS(201806281) [DB5.prod.protection.outlook.com]": Address,
	"550 5.4.1 [a@b.example]: Recipient address rejected: Access denied":                                   Address,
	"550 5.1.10 RESOLVER.ADR.RecipientNotFound; Recipient not found by SMTP address lookup":                Address,
	"550 5.5.0 Requested action not taken: mailbox unavailable (S2017062302).":                             Address,
	"550 5.4.310 DNS domain b.example does not exist [Message=InfoDomainNonexistent]":                      DNS,
	"550 5.4.1 Relay Access Denied": Other,
	"550 5.2.121 Recipient's per hour message receive limit from specific sender exceeded": Other,
	"550 5.2.122 Recipient's per hour message receive limit exceeded":                      Other,
	"554 5.4.14 Hop count exceeded - possible mail loop ATTR34":                            Other,
	"550 5.1.8 Access denied, bad outbound sender":                                         Other,
	"550 5.7.133 RESOLVER.RST.SenderNotAuthenticatedForGroup":                              Other,
	"550 5.7.606 Access denied, banned sending IP [192.0.2.1]":                             Other,
	"432 4.3.2 STOREDRV.Deliver; recipient thread limit exceeded":                          Other,
	"550 4.4.7 QUEUE.Expired; message expired":                                             Other,

	// Yahoo. The first and the 4xx replies: help.yahoo.com/kb/SLN3444.html, smtp.codes/yahoo.
	"554 delivery error: dd This user doesn't have a yahoo.com account (a@yahoo.com) [0] - mta1.mail.yahoo.com": Address,
	"554 30 Sorry, your message to a@yahoo.com cannot be delivered. This mailbox is disabled (554.30).":         Address,
	"552 1 Requested mail action aborted, mailbox not found":                                                    Address,
	"421 4.7.0 [TSS04] Messages from 192.0.2.1 temporarily deferred - 4.16.55.1":                                Other,
	"450 User is receiving mail too quickly":                                                                    Other,
	"451 VS1-IP Excessive unknown recipients - possible Open Relay (#4.1.8)":                                    Other,
	"554 Message not allowed - [PH01] Email not accepted for policy reasons.":                                   Other,

	// Postfix.
	"550 5.1.1 <a@b.example>: Recipient address rejected: User unknown in virtual mailbox table":           Address,
	"550 5.1.6 <a@b.example>: Recipient address rejected: User has moved to c@d.example":                   Address,
	"556 5.1.10 <a@b.example>: Recipient address rejected: Domain b.example does not accept mail (nullMX)": Address,
	"450 4.1.2 <a@b.example>: Recipient address rejected: Domain not found":                                Other,
	"5.4.4 Host or domain name not found. Name service error for name=b.example type=A: Host not found":    DNS,
	"550 5.1.0 <a@b.example>: Sender address rejected: User unknown in local recipient table":              Other,
	"550 5.1.8 <a@b.example>: Sender address rejected: Domain not found":                                   Other,
	"554 5.7.1 <a@b.example>: Recipient address rejected: Access denied":                                   Other,
	"550 Client host rejected: cannot find your reverse hostname":                                          Other,
	"5.4.6 mail for b.example loops back to myself":                                                        Other,
	"450 4.1.1 <a@b.example>: Recipient address rejected: User unknown":                                    Other,

	// Exim, qmail, Sendmail and others.
	"550 Unrouteable address":                             Address,
	"550 No Such User Here":                               Address,
	"550 sorry, no mailbox here by that name (#5.1.1)":    Address,
	"550 5.1.1 <a@b.example>... User unknown":             Address,
	"550 5.1.1 rejected by policy":                        Other,
	"all relevant MX records point to non-existent hosts": DNS,
	"550-Verification failed for <a@b.example> 550-Unrouteable address 550 Sender verify failed": Other,
	"550 relay not permitted":                                           Other,
	"550 Administrative prohibition":                                    Other,
	"550 Too many \"Received\" headers - suspected mail loop":           Other,
	"550 sender rejected":                                               Other,
	"550 5.1.1 sender rejected":                                         Other,
	"550 Mailbox unavailable: over quota":                               Other,
	"550 mailbox unavailable; invalid DNS MX or A/AAAA resource record": Other,
	"550 mailbox unavailable; reject due to policy restrictions":        Other,
	"550 Account temporarily disabled":                                  Other,
	"550-5.7.1 no such user":                                            Address,
	"554 blocked using a list":                                          Other,
	"554 poor sender reputation":                                        Other,
	"smtp; 451 later":                                                   Other,
	"552 no":                                                            Other,

	// A code for policies, with words about the recipient or about something else.
	"550 5.7.1 <a@b.example>: Recipient address rejected: User unknown in relay recipient table": Address,
	"554 5.7.1 The recipient does not exist":                                                     Address,
	"550 5.7.1 Delivery refused by policy: unknown recipient":                                    Address,
	"550 5.7.1 No such user in this domain":                                                      Address,
	"550 5.7.1 The recipient account does not exist on this domain":                              Address,
	"550 5.7.1 unknown or illegal alias: a@b.example":                                            Address,
	"550 5.7.1 <a@b.example> does not exist":                                                     Address,
	"550 5.7.1 Domain of address a@b.example does not exist":                                     Other,
	"550 5.7.1 Message blocked: it links to a page that does not exist":                          Other,
	"450 4.7.1 No such user":                                                                     Other,
	"550 5.7.1 No such user, try again later":                                                    Other,
	"550 5.7.1 Sender address rejected: no such user":                                            Other,
	"550 5.7.1 The sending user does not exist":                                                  Other,
	"550 5.7.1 Authentication failed: unknown user":                                              Other,
	"550 5.7.1 Your PTR record does not exist":                                                   Other,
	"550 Your hostname does not exist":                                                           Other,

	// Blocks without such a code.
	"550 Rejected under the company's policies":           Other,
	"550 Mailbox unavailable because of our policies":     Other,
	"550 5.1.1 Your IP is on a blocklist":                 Other,
	"550 5.4.1 Access denied: caught by the spam filter":  Other,
	"554 see https://www.spamhaus.org/query/ip/192.0.2.1": Other,
	"550 Blocked: the linked site no longer exists":       Other,
	"550 5.1.2 Refused by a transport rule":               Other,

	// The providers' own words. Postmark's: github.com/ActiveCampaign/postmark-gem/issues/128.
	"unable to get mx info: failed to get IPs from PTR record: lookup <nil>: unrecognized address": DNS,
	"498 No MX for [b.example]": DNS,
	"smtp; 554 4.4.7 Message expired: unable to deliver in 840 minutes.<421 4.4.0 Unable to lookup DNS for b.example>": DNS,
	"recipient(s) that have been marked as inactive: a hard bounce, a spam complaint, or a manual suppression":         Address,

	// A word that touches a name.
	"550 permanent failure for one or more recipients (ana@example.com:blocked)":                Other,
	"550 permanent failure for one or more recipients (ana@example.com:550 5.1.1 User unknown)": Address,
	"550 rejected (blocked:ana@example.com)":                                                    Other,
	"550 rejected (ana@example.com/spam)":                                                       Other,
	"550 rejected by mx.example.com:blocked":                                                    Other,

	// No cause, or one that is only in a name.
	"550 5.2.1":              Nothing,
	"550 5.0.0 Rejected":     Nothing,
	"554 Transaction failed": Nothing,
	"550 5.1.0 - Unknown address error 550-'No'":                    Nothing,
	"550 <spam@block.example> rejected":                             Nothing,
	"550 rejected by 10.4.2.2 and 5.7.1.9":                          Nothing,
	"550 rejected by spam-filter.example":                           Nothing,
	"550 see https://example.com/5.7.1":                             Nothing,
	"A hard bounce. More of them harm your reputation as a sender.": Nothing,
}

func TestClassify(t *testing.T) {
	for reply, want := range replies {
		if got := Classify(0, "", reply); got != want {
			t.Errorf("%q blames %v, want %v", reply, got, want)
		}
	}

	if Classify(450, "", "no such user") != Other || Classify(550, "5.1.1", "") != Address {
		t.Error("a code beside the text is ignored")
	}
}

func TestUnrecognizedReasonSuppressesOnlyIfTheProviderBlamesTheAddress(t *testing.T) {
	for _, reply := range []string{"550 We take no newsletters", "554 Abgelehnt wegen Richtlinie 7", "550 Mailbox unavailable to outsiders"} {
		if got := Classify(0, "", reply); got != Other {
			t.Errorf("%q blames %v", reply, got)
		}

		const event = `{"RecordType":"Bounce","Email":"a@b.c","Type":%q,"Details":%q}`
		expect(t, parsePostmark, map[string]string{
			fmt.Sprintf(event, "HardBounce", reply):      "bounce",
			fmt.Sprintf(event, "BadEmailAddress", reply): "suppress",
		})
	}
}

func TestEveryProviderFollowsTheOneRule(t *testing.T) {
	const (
		ses      = `{"eventType":"Bounce","bounce":{"bounceType":%q,"bouncedRecipients":[{"emailAddress":"a@b.c","diagnosticCode":%s}]}}`
		postmark = `{"RecordType":"Bounce","Email":"a@b.c","Type":%q,"Details":%s}`
		sendGrid = `[{"event":"bounce","email":"a@b.c","type":%q,"reason":%s}]`
		mailgun  = `{"event-data":{"event":"failed","severity":"permanent","recipient":"a@b.c","reason":%q,"delivery-status":{"message":%s}}}`
		resend   = `{"type":"email.bounced","data":{"to":["a@b.c"],"bounce":{"type":%q,"diagnosticCode":[%s]}}}`
	)

	for _, form := range []struct {
		parse          Parser
		body, category string
		withoutCause   Blame
	}{
		{parseSES, ses, "Permanent", Nothing},
		{parseSES, ses, "Transient", Other},
		{parsePostmark, postmark, "HardBounce", Nothing},
		{parsePostmark, postmark, "SoftBounce", Other},
		{parsePostmark, postmark, "SMTPApiError", Other},
		{parsePostmark, postmark, "DnsError", DNS},
		{parseSendGrid, sendGrid, "bounce", Nothing},
		{parseSendGrid, sendGrid, "blocked", Other},
		{parseMailgun, mailgun, "bounce", Nothing},
		{parseMailgun, mailgun, "old", Other},
		{parseResend, resend, "Permanent", Nothing},
		{parseResend, resend, "Transient", Other},
		{ParseNeutral, `{"email":"a@b.c","type":%q,"detail":%s}`, "bounce", Nothing},
	} {
		for reply, want := range replies {
			if want == Nothing {
				want = form.withoutCause
			}

			quoted, _ := json.Marshal(reply)
			body := fmt.Appendf(nil, form.body, form.category, quoted)

			report, err := form.parse(body)
			if err != nil || len(report.Events) != 1 || report.Events[0].Blame != want {
				t.Errorf("%s: %+v, %v, want %v", body, report.Events, err, want)
			}
		}
	}
}

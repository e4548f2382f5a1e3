package e2e

import (
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/proctest"
	"herald/internal/testing/pushtest"
)

func TestCLISendingEndsAFlood(t *testing.T) {
	t.Parallel()
	const readerKey = "HERALD_API_KEYS=reader:0123456789abcdef-reader:timeline"
	g, _ := node(t, "HERALD_PUSH_HOSTS=127.0.0.1", readerKey+",backend:"+gatewaytest.Key)

	sending := func(args ...string) *subcommand {
		return newSubcommand(t, append([]string{"sending"}, args...)...).with("HERALD_LISTEN=" + g.Addr())
	}
	show := func() string { return sending().with(readerKey).start().exits(0) }

	sending("pause").with(readerKey).start().exits(2)
	sending("pause").start().exits(0)

	g.Do("POST", "/push/subscriptions", pushtest.Start(t).Subscribe().Subscription, bearer("ana"))
	g.PublishBody(`{"userId":"ana","message":1,"workspace":"acme","kind":"assigned","fallback":{"after":1,"via":["webpush"]}}`)
	hasWaiting := func(n string) bool {
		return strings.Contains(g.Backend("GET", "/sending", "").Body, `"webpush":{"waiting":`+n)
	}
	eventually(t, "the push is queued", func() bool { return hasWaiting("1") })

	discard := []string{"discard", "--workspace", "acme", "--kind", "assigned"}
	piped := sending(discard...)
	piped.Stdin = strings.NewReader("y\n")
	piped.start().exits(2)
	if out := show(); !strings.Contains(out, "are paused") || !strings.Contains(out, `1  workspace "acme", kind "assigned"`+"\n") {
		t.Errorf("before the discard it shows:\n%s", out)
	}

	keyboard, terminal, err := proctest.OpenTerminal()
	if err != nil {
		t.Fatal(err)
	}
	defer keyboard.Close()
	defer terminal.Close()

	asked := sending(discard...)
	asked.Stdin = terminal
	asked.startOnTerminal()
	asked.out.await(t, "about 1 (webpush)")
	asked.out.await(t, "[y/N]")
	if _, err := keyboard.WriteString("y\n"); err != nil {
		t.Fatal(err)
	}
	asked.exits(0)
	if out := show(); !strings.Contains(out, `kind "assigned" (discarded)`) {
		t.Errorf("after the discard it shows:\n%s", out)
	}

	if out := sending("resume", "--json").start().exits(0); out != `{"paused":false}`+"\n" {
		t.Errorf("resume prints %s", out)
	}
	eventually(t, "the queue is empty", func() bool { return hasWaiting("0") })
}

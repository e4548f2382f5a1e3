package e2e

import (
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"

	"herald/internal/testing/childtest"
	"herald/internal/testing/gatewaytest"
)

// TestCommandsOfTheDocuments runs the same page, but without its receiver.
func TestGuideToCustomChannelsReachesItsReceiver(t *testing.T) {
	t.Parallel()
	installNode(t)

	page, err := os.ReadFile("../../docs/custom-channels.md")
	if err != nil {
		t.Fatal(err)
	}

	r := newReader(t)
	address := r.addresses.Replace("127.0.0.1:3561")
	host, _, _ := net.SplitHostPort(address)
	program := strings.ReplaceAll(gatewaytest.CodeBlocks(string(page), "js")[0], "127.0.0.1", host)

	receiver := exec.Command("node", "--input-type=module", "--eval", program)
	receiver.Dir = "node" // which has the library
	receiver.Env = append(os.Environ(), "CHANNEL_SECRET="+webhookSecret)
	_, lines := childtest.Start(t, receiver)
	t.Cleanup(func() {
		_ = receiver.Process.Kill()
		_ = receiver.Wait()
	})

	eventually(t, "the receiver to listen", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})

	awaitState := func(state string) {
		r.run(block{text: `until curl -sS "$HERALD/users/ana/timeline?limit=1" -H "$KEY" | grep '"sms":{"state":"` + state + `"'; do sleep 0.1; done`})
	}

	for _, b := range blocks(string(page)) {
		if b.background {
			r.start(b)
		} else if b.notRun == "" {
			r.run(b)
		}

		if strings.Contains(b.text, "Order 17") {
			awaitState("sent")
		} else if strings.Contains(b.text, "Order 18") {
			awaitState("skipped")
		}
	}

	_ = receiver.Process.Kill()

	var printed []string
	for lines.Scan() {
		printed = append(printed, lines.Text())
	}

	if len(printed) != 1 || !strings.Contains(string(page), "The receiver prints `"+printed[0]+"`") {
		t.Errorf("the receiver printed %q, want only the line that the page shows", printed)
	}
}

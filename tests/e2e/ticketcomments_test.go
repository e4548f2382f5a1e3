package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/redis/go-redis/v9"
)

// awaitThread waits until the ticket page shows exactly these comments.
func (p *tab) awaitThread(want ...string) {
	p.t.Helper()
	p.await("the comments", fmt.Sprintf(`document.getElementById("thread").checkVisibility() &&
		[...document.querySelectorAll("#comments li")].map((e) => e.textContent).join("|") === %q`, strings.Join(want, "|")))
}

func TestIntegrationTicketPageShowsEachCommentOnce(t *testing.T) {
	t.Parallel()
	url, enter, redisAddr := startRealtimeExample(t)
	b := startBrowser(t, nil, chromedp.Flag("host-resolver-rules", "MAP localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.*"))

	logIn := func(site, id string) *tab {
		p := b.openFocused(site + "ticket.html")
		p.await("the page", textOf("status")+` === "You are logged out."`)
		p.do(click("login-" + id))
		p.awaitThread()

		return p
	}

	var thread []string

	// The form is submitted twice, as by a double click.
	write := func(p *tab, author, text string) {
		t.Helper()

		thread = append(thread, author+": "+text)
		p.run(fmt.Sprintf(`document.getElementById("comment").value = %q; for (const _ of [1, 2]) document.getElementById("comment-send").click()`, text))
		p.await("an empty field", `document.getElementById("comment").value === ""`)
		p.awaitThread(thread...)
	}
	reload := func(p *tab) {
		t.Helper()

		p.run(`window.stale = true; setTimeout(() => location.reload())`)
		p.await("the new page", `!window.stale`)
		p.awaitThread(thread...)
	}

	ana, bo := logIn(url, "ana"), logIn(strings.Replace(url, "127.0.0.1", "localhost", 1), "bo")
	bo.checkLayout("comments-empty", "light", 720)

	bo.run(`document.getElementById("comment").value = "A draft"; document.getElementById("comment").focus()`)
	write(ana, "ana", `<img src=x onerror="alert(1)"> `+strings.Repeat("long", 30))
	bo.awaitThread(thread...)
	bo.await("the draft and its focus", `document.activeElement.value === "A draft"`)

	write(bo, "bo", "Have you tried tray 2?")
	reload(ana)

	// The list expires while Bo is away, so only the database has the next comment.
	bo.run(`void import("/ticket.js").then(({herald}) => { window.herald = herald; herald.close(); })`)
	bo.await("a closed connection", `window.herald?.state === "closed"`)
	write(ana, "ana", "Only in the database")

	rdb := redis.NewClient(&redis.Options{Addr: redisAddr})
	t.Cleanup(func() { _ = rdb.Close() })

	keys := func(name string) []string { return rdb.Keys(t.Context(), "*comments*}:"+name).Val() }
	eventually(t, "three appends", func() bool {
		return slices.ContainsFunc(keys("list"), func(key string) bool { return rdb.LLen(t.Context(), key).Val() == 3 })
	})

	err := rdb.Del(t.Context(), slices.Concat(keys("update"), keys("list"), keys("ids"))...).Err()
	if err != nil {
		t.Fatal(err)
	}

	write(ana, "ana", "In a new list")
	bo.run(`herald.reconnect()`)
	bo.awaitThread(thread...)

	for _, node := range []string{"1", "2", "3"} {
		enter(node, "Node "+node+" is down.")
	}

	write(ana, "ana", "While Herald is down")
	reload(ana)
	enter("2", "Node 2 is ready.")
	bo.awaitThread(thread...)

	bo.run(`document.getElementById("thread").scrollIntoView()`)
	bo.checkLayout("comments-dark", "dark", 720)
	bo.checkLayout("comments-phone", "light", 320)

	ana.await("a connection", textOf("status")+` === "You are ana."`)
	ana.run(`document.getElementById("withdraw").click()`)
	bo.await("no comments", `document.getElementById("thread").hidden && `+textOf("comments")+` === ""`)
}

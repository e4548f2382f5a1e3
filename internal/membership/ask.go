package membership

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"herald/internal/redis/redisx"
)

// Limits on what nodes send each other. All of it passes through the subscription that also
// carries the users' messages.
const (
	MaxArgs = 4 << 10  // bytes of a question's arguments
	MaxBody = 64 << 10 // bytes of an answer

	maxQuestions = 16   // that a node answers at the same time
	maxWaiting   = 1024 // questions that wait for that, such as a burst of logouts; more are not answered
	maxNodes     = 256  // answers that wait to be read; more are lost
)

var (
	// ErrSilent means that a node is alive, and has not answered within Options.Patience.
	ErrSilent = errors.New("the node does not respond")
	// ErrOld means that a node's version does not know the question.
	ErrOld = errors.New("the node's version is too old to respond")
)

// Function answers a question for this node. ctx ends Options.Patience after the question arrived.
type Function func(ctx context.Context, args []byte) (body []byte, err error)

// Answer is one node's answer.
type Answer struct {
	Node  string // its name; see Membership.Name
	About About  // zero if its version does not tell it, or it has not been read before an outage of Redis
	Self  bool   // it is this node
	Body  []byte
	Err   error // ErrSilent, ErrOld, redisx.ErrUnavailable, or what Function has returned
}

// asking is this node's part in questions. Nothing is sent while no node asks.
//
//	the node that asks                   each living node
//	PUBLISH herald:ask                   receives it, calls its Function
//	receives the answer                  PUBLISH herald:answer:<the node that asks>
type asking struct {
	functions map[string]Function // by question; static after Run
	heard     chan question       // never closed

	mu     sync.Mutex
	last   int                    // guarded by mu: number of the last question
	awaits map[string]chan answer // guarded by mu: calls of Ask, by number
}

// question and answer are what the nodes publish.
type (
	question struct {
		node, number, name, args string
		heard                    time.Time // by this node
	}
	answer struct{ node, verdict, body string }
)

// Verdicts of an answer.
const (
	answered = "ok"
	failing  = "error"
	unknown  = "unknown"
)

func newAsking() asking {
	return asking{functions: map[string]Function{}, heard: make(chan question, maxWaiting), awaits: map[string]chan answer{}}
}

// Answer registers the function that answers a question for this node. question is a word. Call
// it before Run.
func (m *Membership) Answer(question string, f Function) { m.asking.functions[question] = f }

func (m *Membership) askChannel() string { return m.o.Keys.Channel("herald:ask") }

func (m *Membership) answerChannel(node string) string {
	return m.o.Keys.Channel("herald:answer:" + node)
}

// Channels are the pub/sub channels that this node must be subscribed to, with their handlers. These
// never block.
func (m *Membership) Channels() map[string]func(payload string) {
	return map[string]func(string){m.askChannel(): m.hearQuestion, m.answerChannel(m.node): m.hearAnswer}
}

// Ask asks all living nodes a question, and returns their answers: this node's first, then by name.
// It takes as long as the slowest node, at most Options.Patience. This node answers even if Redis is
// unreachable.
func (m *Membership) Ask(ctx context.Context, name string, args []byte) []Answer {
	parent := ctx
	ctx, cancel := context.WithTimeout(ctx, m.o.Patience)
	defer cancel()
	number, answers := m.expect()
	defer m.forgetQuestion(number)
	others := m.askOthers(ctx, question{node: m.node, number: number, name: name, args: string(args)})
	own := Answer{Node: m.Name(), About: m.o.About, Self: true}
	own.Body, own.Err = m.answerHere(ctx, name, args)
	collect(ctx, answers, others)
	return append([]Answer{own}, m.withoutStopped(parent, sorted(others))...)
}

// withoutStopped drops the nodes that gave no answer because they have stopped since this node's last
// heartbeat. A node that stops removes its About, which makes it look like an old one.
func (m *Membership) withoutStopped(ctx context.Context, answers []Answer) []Answer {
	unanswered := func(a Answer) bool { return a.Err == ErrSilent || a.Err == ErrOld }
	if !slices.ContainsFunc(answers, unanswered) {
		return answers
	}
	ctx, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()
	all, err := m.rdb.HGetAll(ctx, m.nodesKey()).Result()
	if err != nil || all[m.Name()] == "" { // Redis has lost its data
		return answers
	}
	return slices.DeleteFunc(answers, func(a Answer) bool { return unanswered(a) && (all[a.Node] == deadMark || all[a.Node] == "") })
}

// askOthers publishes a question. It returns what is known of each node until it answers.
func (m *Membership) askOthers(ctx context.Context, q question) map[string]Answer {
	names := m.livingNow(ctx)
	if len(names) == 0 {
		return nil
	}
	abouts, err := m.abouts(ctx)
	if err == nil {
		err = m.publishQuestion(ctx, q)
	}
	others := make(map[string]Answer, len(names))
	for _, name := range names {
		about, told := abouts[name]
		a := Answer{Node: name, About: about, Err: err}
		switch {
		case err != nil:
		case told:
			a.Err = ErrSilent
		default:
			a.Err = ErrOld
		}
		others[name] = a
	}
	return others
}

// collect takes over answers until no node is silent, or ctx ends.
func collect(ctx context.Context, answers <-chan answer, others map[string]Answer) {
	silent := 0
	for _, a := range others {
		if errors.Is(a.Err, ErrSilent) {
			silent++
		}
	}
	for silent > 0 {
		select {
		case got := <-answers:
			a, asked := others[got.node]
			if errors.Is(a.Err, ErrSilent) {
				silent--
			}
			if a.Body, a.Err = got.read(); asked {
				others[got.node] = a
			}
		case <-ctx.Done():
			return
		}
	}
}

func sorted(all map[string]Answer) []Answer {
	return slices.SortedFunc(maps.Values(all), func(a, b Answer) int { return strings.Compare(a.Node, b.Node) })
}

func (a answer) read() ([]byte, error) {
	switch a.verdict {
	case answered:
		return []byte(a.body), nil
	case unknown:
		return nil, ErrOld
	}
	return nil, errors.New(a.body)
}

// Count returns how many nodes were alive at the last heartbeat, including this one.
func (m *Membership) Count() int { return 1 + len(m.living()) }

// living returns the names of the other nodes that are alive.
func (m *Membership) living() (names []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for name, p := range m.others {
		if !p.dead {
			names = append(names, name)
		}
	}
	return names
}

// livingNow is living with the nodes that have joined since the last heartbeat, which may have clients
// already. Without Redis these are left out.
func (m *Membership) livingNow(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()
	all := m.rdb.HGetAll(ctx, m.nodesKey()).Val()
	names := slices.DeleteFunc(m.living(), func(name string) bool { return superseded(name, all) })
	for _, name := range m.livingIn(all) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// expect returns the number of a new question, and where its answers arrive.
func (m *Membership) expect() (number string, answers <-chan answer) {
	m.asking.mu.Lock()
	defer m.asking.mu.Unlock()
	m.asking.last++
	number = strconv.Itoa(m.asking.last)
	c := make(chan answer, maxNodes)
	m.asking.awaits[number] = c
	return number, c
}

func (m *Membership) forgetQuestion(number string) {
	m.asking.mu.Lock()
	defer m.asking.mu.Unlock()
	delete(m.asking.awaits, number)
}

func (m *Membership) publishQuestion(ctx context.Context, q question) error {
	if len(q.args) > MaxArgs {
		return fmt.Errorf("the arguments have %d bytes; the limit is %d", len(q.args), MaxArgs)
	}
	return m.publish(ctx, m.askChannel(), q.node, q.number, q.name, q.args)
}

func (m *Membership) publish(ctx context.Context, channel string, words ...string) error {
	ctx, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()
	err := m.rdb.Publish(ctx, channel, strings.Join(words, " ")).Err()

	return redisx.Wrap("ask the nodes", err)
}

// hearQuestion handles a message to askChannel. While this node has too many questions, it ignores
// others.
func (m *Membership) hearQuestion(payload string) {
	words := strings.SplitN(payload, " ", 4)
	if len(words) < 4 || words[0] == m.node {
		return
	}
	select {
	case m.asking.heard <- question{words[0], words[1], words[2], words[3], time.Now()}:
	default:
	}
}

// hearAnswer handles a message to this node's answerChannel.
func (m *Membership) hearAnswer(payload string) {
	words := strings.SplitN(payload, " ", 4)
	if len(words) < 4 {
		return
	}
	m.asking.mu.Lock()
	defer m.asking.mu.Unlock()
	select {
	case m.asking.awaits[words[0]] <- answer{words[1], words[2], words[3]}:
	default: // Ask has returned
	}
}

// answerOthers answers the questions of other nodes until ctx ends.
func (m *Membership) answerOthers(ctx context.Context) {
	var busy sync.WaitGroup
	defer busy.Wait()
	slots := make(chan struct{}, maxQuestions)
	for {
		select {
		case q := <-m.asking.heard:
			slots <- struct{}{}
			busy.Go(func() { m.answer(ctx, q); <-slots })
		case <-ctx.Done():
			return
		}
	}
}

// answer answers the question of another node. If Redis does not take the answer, the other node
// counts this one as silent.
func (m *Membership) answer(ctx context.Context, q question) {
	ctx, cancel := context.WithDeadline(ctx, q.heard.Add(m.o.Patience))
	defer cancel()
	verdict := answered
	body, err := m.answerHere(ctx, q.name, []byte(q.args))
	switch {
	case errors.Is(err, ErrOld):
		verdict = unknown
	case err != nil:
		verdict, body = failing, []byte(err.Error())
	}
	if err := m.publish(ctx, m.answerChannel(q.node), q.number, m.Name(), verdict, string(body)); err != nil {
		m.o.Log.Debug("cannot respond to another node", "question", q.name, "error", err)
	}
}

// answerHere returns this node's own answer.
func (m *Membership) answerHere(ctx context.Context, name string, args []byte) ([]byte, error) {
	f := m.asking.functions[name]
	if f == nil {
		return nil, ErrOld
	}
	body, err := f(ctx, args)
	if err == nil && len(body) > MaxBody {
		return nil, fmt.Errorf("the response has %d bytes; the limit is %d", len(body), MaxBody)
	}
	return body, err
}

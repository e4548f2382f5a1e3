package pubsub

// pulse notices that the server with the ordinary subscription of a Redis Cluster has stopped,
// while the others still publish. The canary notices too, but only after silentAfter, and a busy node
// would deliver everything that late.
//
// While messages for users come, a PING follows each answer. If one has no answer, and nothing else
// comes either for Options.Budget, the subscription is renewed at another server. An idle node
// sends none.
type pulse struct {
	ticks    int    // since the subscription began
	until    int    // the tick at which it stops asking
	counted  uint64 // messages at the last tick that began a window
	received uint64 // messages at the last tick
	asked    uint64 // number of the last PING
	silent   int    // ticks without a message or an answer since then
}

const (
	pulseTicks  = 4  // in Options.Budget
	pulseWindow = 12 // ticks over which messages are counted
	pulseBusy   = 5  // messages in a window, from which on it asks; canaries are fewer
)

// tick is called pulseTicks times in Options.Budget, with the number of messages so far and
// the number of the PING that Redis answers next. It counts ticks and no time, because this process
// may have been stopped itself. ask sends a PING and returns its number.
func (p *pulse) tick(received, awaited uint64, ask func() uint64) (stopped bool) {
	if p.ticks%pulseWindow == 0 {
		if received-p.counted >= pulseBusy && p.ticks > 0 {
			p.until = p.ticks + 2*pulseWindow
		}
		p.counted = received
	}
	p.ticks++
	if p.silent++; received != p.received || awaited > p.asked {
		p.silent = 0
	}
	p.received = received
	if awaited > p.asked && p.ticks < p.until {
		p.asked = ask()
	}
	return p.silent >= pulseTicks
}

package permits

import "time"

// ByHand gives the pool a clock and a network, and leaves its background work to Step.
func (p *Pool) ByHand(now func() time.Time, network func(Exchange) Exchange) {
	p.cancel()
	p.now, p.exchange = now, network(p.exchange)
}

// Step does the background work for a window once.
func (p *Pool) Step(key string) {
	if a, ok := p.accounts.Get(key); ok {
		_ = p.step(a) // the next step sends the returns again
	}
}

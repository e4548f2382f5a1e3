// Package capacity estimates how many gateways and Redis servers a load needs, from costs
// that "loadtest nodes" and "loadtest idle" have measured.
package capacity

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"herald/loadtest/measure"
)

// Line is a cost that grows with the number of gateways.
type Line struct {
	One     float64 `json:"one"`     // with one gateway
	Further float64 `json:"further"` // added by each further gateway
}

// At returns the cost with n gateways.
func (l Line) At(n int) float64 { return l.One + float64(n-1)*l.Further }

// Fit returns the line with the least squared relative error through costs by number of
// gateways. A cost does not fall with the number of gateways: a negative slope is noise.
func Fit(costs map[int]float64) Line {
	var w, x, y, xx, xy float64
	for n, cost := range costs {
		weight, at := 1/(cost*cost), float64(n-1)
		w, x, y, xx, xy = w+weight, x+weight*at, y+weight*cost, xx+weight*at*at, xy+weight*at*cost
	}
	slope := 0.0
	if d := w*xx - x*x; d > 0 {
		slope = max(0, (w*xy-x*y)/d)
	}
	return Line{(y - slope*x) / w, slope}
}

// Routing holds the costs with one value of HERALD_ROUTING, in CPU seconds. Those of
// gateways are of all gateways together.
type Routing struct {
	Message      Line `json:"message"` // in normal use: published with a key, delivered to one socket, acknowledged, and a quarter marked
	RedisMessage Line `json:"redisMessage"`
	Connect      Line `json:"connect"`
	RedisConnect Line `json:"redisConnect"`

	RedisSubscription float64 `json:"redisSubscription"` // memory of Redis per connected user, beyond Costs.RedisUser
}

// Costs are measured costs. Memory is in bytes, CPU time in seconds.
type Costs struct {
	Machine  string             `json:"machine"`
	Gateways int                `json:"gateways"` // the most that were measured together
	Users    int                `json:"users"`    // in that measurement
	Rate     float64            `json:"rate"`     // messages per second in that measurement
	Routing  map[string]Routing `json:"routing"`  // by HERALD_ROUTING

	Connection    float64 `json:"connection"`    // memory of a gateway per idle connection
	ConnectionCPU float64 `json:"connectionCpu"` // per idle connection and second
	RedisUser     float64 `json:"redisUser"`     // memory of Redis per connected user, with a session
	RedisMessage  float64 `json:"redisMessage"`  // memory of Redis per stored message of 200 bytes; used if Inboxes is empty
	RedisRecord   float64 `json:"redisRecord"`   // memory of Redis per idempotency record
	ClusterRecord float64 `json:"clusterRecord"` // the same on a cluster
	Inboxes       []Inbox `json:"inboxes"`       // the smallest first
}

//go:embed costs.json
var measured []byte

// Measured returns the costs that are stored in this package.
func Measured() (Costs, error) {
	var c Costs
	if err := json.Unmarshal(measured, &c); err != nil {
		return c, fmt.Errorf("costs.json: %w", err)
	}
	return c, nil
}

// Load is what a deployment has to carry, with the command-line flags.
type Load struct {
	Users     int     `required:"" placeholder:"N" help:"Connected users, with one connection each."`
	Publishes float64 `required:"" placeholder:"N" help:"Notifications per second, each to one user."`
	Connects  float64 `placeholder:"N" help:"Connects per second (default: each user once an hour)."`
	Message   int     `default:"200" placeholder:"BYTES" help:"Size of a message (default 200)."`
	Stored    int     `default:"100" placeholder:"N" help:"Notifications stored for each user, on average (default 100)."`
	Cores     float64 `default:"2" placeholder:"N" help:"Cores of a gateway's machine (default 2)."`
	Busy      float64 `default:"0.5" placeholder:"SHARE" help:"Share of its cores that a server may use on average (default 0.5)."`
	Spare     int     `default:"1" placeholder:"N" help:"Gateways that may fail without overloading the others (default 1)."`

	Offline        int           `placeholder:"N" help:"Further users who have stored notifications, but no connection and no session."`
	Acked          float64       `default:"1" placeholder:"SHARE" help:"Share of stored notifications that are as in normal use: with a kind, a ttl and an ack, and a quarter read. The others are plain (default 1)."`
	Emailed        float64       `placeholder:"SHARE" help:"Share of stored notifications that were also e-mailed (default 0)."`
	Things         float64       `placeholder:"SHARE" help:"Share of stored notifications with about, ref and workspace (default 0)."`
	Grouped        float64       `placeholder:"SHARE" help:"Share of stored notifications that are events of groups. Count each event in --stored (default 0)."`
	Keyed          float64       `default:"1" placeholder:"SHARE" help:"Share of publishes with an Idempotency-Key (default 1)."`
	IdempotencyTTL time.Duration `name:"idempotency-ttl" default:"24h" placeholder:"TIME" help:"The gateways' HERALD_IDEMPOTENCY_TTL, in units up to h (default 24h)."`

	Broadcasts float64       `placeholder:"N" help:"Publishes to topics per second. Count their copies in --publishes and --stored too."`
	Members    float64       `default:"5" placeholder:"N" help:"Members that such a publish reaches, on average (default 5)."`
	Retention  time.Duration `default:"168h" placeholder:"TIME" help:"The gateways' HERALD_LOG_RETENTION, in units up to h (default 168h)."`
}

// Need is what a load needs with one value of HERALD_ROUTING.
type Need struct {
	Routing      string
	Gateways     int // with the spare ones
	GatewayCPU   float64
	GatewayRAM   float64 // of one
	Redis        int     // servers, or primaries of a cluster
	RedisCPU     float64
	RedisRAM     float64 // of all
	RedisUsers   float64 // of that, for connected users
	RedisInboxes float64 // for stored notifications
	RedisRecords float64 // for idempotency records
	RedisJobs    float64 // for editing and recalling publishes to topics
	ToClients    float64 // bytes per second
	FromRedis    float64 // bytes per second, to all gateways
	Extrapolated bool    // more gateways than were measured
}

// Check returns an error that names a value that makes no sense.
func (l Load) Check() error {
	const most = 1e12
	for _, flag := range []struct {
		name               string
		value, least, most float64
	}{
		{"users", float64(l.Users), 1, most}, {"publishes", l.Publishes, 0, most}, {"connects", l.Connects, 0, most},
		{"message", float64(l.Message), 1, 64 << 10}, {"stored", float64(l.Stored), 0, most}, {"spare", float64(l.Spare), 0, maxGateways},
		{"offline", float64(l.Offline), 0, most}, {"acked", l.Acked, 0, 1}, {"keyed", l.Keyed, 0, 1}, {"emailed", l.Emailed, 0, 1},
		{"things", l.Things, 0, 1}, {"grouped", l.Grouped, 0, 1},
		{"cores", l.Cores, 0.001, 10_000}, {"busy", l.Busy, 0.001, 1}, {"idempotency-ttl, in hours,", l.IdempotencyTTL.Hours(), 0, 720},
		{"broadcasts", l.Broadcasts, 0, most}, {"members", l.Members, 0, most}, {"retention, in hours,", l.Retention.Hours(), 0, most},
	} {
		if !(flag.value >= flag.least && flag.value <= flag.most) { // also NaN
			return fmt.Errorf("--%s must be from %g to %g, not %g", flag.name, flag.least, flag.most, flag.value)
		}
	}
	return nil
}

const (
	// process is the memory of a gateway without connections.
	process = 40 << 20
	// frame is what a notification adds to its message between the gateway and the
	// client: the members of the frame, its head, and the heads of TCP and IP.
	frame = 150
	// maxGateways is where an estimate ends.
	maxGateways = 10_000
)

// For returns what the load needs with that routing. It fails if no number of gateways
// is enough.
func (c Costs) For(l Load, routing string) (Need, error) {
	r, ok := c.Routing[routing]
	if !ok {
		return Need{}, fmt.Errorf("no costs were measured with HERALD_ROUTING=%s", routing)
	}
	connects := l.Connects
	if connects == 0 {
		connects = float64(l.Users) / 3600
	}
	cpu := func(n int) float64 {
		return l.Publishes*r.Message.At(n) + connects*r.Connect.At(n) + float64(l.Users)*c.ConnectionCPU
	}
	working := 1
	for ; cpu(working) > float64(working)*l.Cores*l.Busy; working++ {
		if working == maxGateways {
			return Need{}, fmt.Errorf("with HERALD_ROUTING=%s each gateway is busy with the notifications for users of the others: no number of them is enough", routing)
		}
	}
	n := working + l.Spare
	need := Need{
		Routing: routing, Gateways: n, GatewayCPU: cpu(n),
		GatewayRAM:   process + c.Connection*float64(l.Users)/float64(working),
		RedisCPU:     l.Publishes*r.RedisMessage.At(n) + connects*r.RedisConnect.At(n),
		ToClients:    l.Publishes * float64(l.Message+frame),
		FromRedis:    l.Publishes * float64(l.Message+frame),
		Extrapolated: n > c.Gateways,
	}
	if routing == "pattern" {
		need.FromRedis *= float64(n)
	}
	need.Redis = max(1, int(math.Ceil(need.RedisCPU/l.Busy))) // a Redis runs commands on one processor
	c.addRedisMemory(&need, l, r)
	return need, nil
}

// Explain returns a table of what the load needs with each HERALD_ROUTING, and says which
// figures rest on measurements.
func (c Costs) Explain(l Load) string {
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	var needs []Need
	var notes []string
	for _, routing := range slices.Sorted(maps.Keys(c.Routing)) {
		need, err := c.For(l, routing)
		if err != nil {
			notes = append(notes, err.Error())
			continue
		}
		needs = append(needs, need)
	}
	row := func(name string, value func(Need) string) {
		fmt.Fprint(t, name)
		for _, n := range needs {
			fmt.Fprintf(t, "\t%s", value(n))
		}
		fmt.Fprintln(t)
	}
	row("HERALD_ROUTING", func(n Need) string { return n.Routing })
	row("gateways", func(n Need) string { return fmt.Sprintf("%d (%d spare)", n.Gateways, l.Spare) })
	row("  CPU cores in use, all", func(n Need) string { return measure.Cores.Format(n.GatewayCPU) })
	row("  memory, each", func(n Need) string { return measure.Bytes.Format(n.GatewayRAM) })
	row("Redis servers", func(n Need) string {
		if n.Redis == 1 {
			return "1"
		}
		return fmt.Sprintf("%d (a cluster)", n.Redis)
	})
	row("  CPU cores in use, all", func(n Need) string { return measure.Cores.Format(n.RedisCPU) })
	row("  memory, all", func(n Need) string { return measure.Bytes.Format(n.RedisRAM) })
	row("    stored notifications", func(n Need) string { return measure.Bytes.Format(n.RedisInboxes) })
	row("    connected users", func(n Need) string { return measure.Bytes.Format(n.RedisUsers) })
	row("    idempotency records", func(n Need) string { return measure.Bytes.Format(n.RedisRecords) })
	row("    publishes to topics", func(n Need) string { return measure.Bytes.Format(n.RedisJobs) })
	row("to clients", func(n Need) string { return measure.Bytes.Format(n.ToClients) + "/s" })
	row("from Redis to gateways", func(n Need) string { return measure.Bytes.Format(n.FromRedis) + "/s" })
	_ = t.Flush()
	fmt.Fprintf(&b, "\nMeasured: CPU time and Redis memory per message in normal use and per connect, with up to %d gateways,\n%d users and %.0f messages per second on %s.\n",
		c.Gateways, c.Users, c.Rate, c.Machine)
	for _, n := range needs {
		if n.Extrapolated {
			notes = append(notes, fmt.Sprintf("with HERALD_ROUTING=%s: costs with more than %d gateways", n.Routing, c.Gateways))
		}
		if n.Redis > 1 {
			notes = append(notes, fmt.Sprintf("with HERALD_ROUTING=%s: costs on a cluster, taken from a single server", n.Routing))
		}
	}
	if l.Users > c.Users {
		notes = append(notes, fmt.Sprintf("costs with more than %d users", c.Users))
	}
	if l.Publishes > c.Rate {
		notes = append(notes, fmt.Sprintf("CPU time above %.0f messages per second, an upper bound: larger batches make each cheaper", c.Rate))
	}
	notes = append(notes, "bandwidth, calculated from the size of frames")
	fmt.Fprintln(&b, "Extrapolated:")
	for _, n := range notes {
		fmt.Fprintln(&b, "- "+n)
	}
	return b.String()
}

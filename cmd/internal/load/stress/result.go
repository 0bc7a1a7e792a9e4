package stress

import (
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"positivity-exchange/cmd/internal/load/checker"
)

// Latency holds latency quantiles in microseconds. A message is counted once per delivery, from its due time.
type Latency struct {
	P50  int64 `json:"p50"`
	P99  int64 `json:"p99"`
	P999 int64 `json:"p999"`
	Max  int64 `json:"max"`
}

// Result is the outcome of a run. The server's resource figures are zero if none of its processes is known.
type Result struct {
	Profile Profile `json:"profile"`
	Pids    []int   `json:"pids,omitempty"`
	checker.Tally
	Faults  []string `json:"faults,omitempty"` // the first verification failures
	Latency Latency  `json:"latency_us"`
	Own     Latency  `json:"own_us"` // acknowledgement latency; unacknowledged messages count with their current age

	Alone  Guests `json:"alone_us"`  // probe latency without load
	Guests Guests `json:"guests_us"` // probe latency under load

	Quiet Quiet `json:"quiet"`
	Flood Flood `json:"flood"`

	Arrivals int64   `json:"arrivals"`   // sessions that logged in and joined all their rooms
	Arrival  Latency `json:"arrival_us"` // time from login to the last join

	Seconds   float64 `json:"seconds"`               // length of the measurement
	Measured  int64   `json:"measured"`              // deliveries during the measurement
	PerSecond float64 `json:"deliveries_a_second"`   // delivery rate during the measurement
	CPU       float64 `json:"cpu_us_a_delivery"`     // server CPU time in µs per delivery
	OtherCPU  float64 `json:"other_us_a_delivery"`   // CPU time of the auxiliary processes (Options.Others), in µs per delivery
	CPUCores  float64 `json:"cpu_cores"`             // average cores used by the server
	Writes    float64 `json:"writes_a_delivery"`     // server socket writes per delivery, counted as TCP segments; 0 if unknown
	OwnCPU    float64 `json:"own_cpu_us_a_delivery"` // generator CPU time in µs per delivery
	Strangers float64 `json:"strangers_cores"`       // cores used by unrelated programs; if high, the results are unreliable
	Memory    int64   `json:"memory"`                // the server's resident bytes at the end
	PerHead   float64 `json:"memory_a_session"`      // growth of Memory since before the first join, per session

	JoinSeconds    float64 `json:"join_seconds"`     // time from the first connection until the last join response
	JoinCPUSeconds float64 `json:"join_cpu_seconds"` // server CPU time for all joins
	// JoinOtherCPUSeconds is the CPU time that the auxiliary processes (Options.Others) used for all joins.
	JoinOtherCPUSeconds float64 `json:"join_other_cpu_seconds"`
}

// setMeasured computes the results for the interval between two snapshots. empty is the snapshot from before the
// first join.
func (r *Result) setMeasured(from, to, empty snapshot, sessions int) {
	used := to.usage.minus(from.usage)
	r.Seconds = (to.at - from.at).Seconds()
	r.Measured = to.tally.Delivered - from.tally.Delivered
	r.Memory = to.usage.Memory
	r.PerHead = float64(to.usage.Memory-empty.usage.Memory) / float64(sessions)
	r.CPUCores = used.CPU.Seconds() / r.Seconds
	if from.machine > 0 {
		ours := used.CPU + to.others.minus(from.others).CPU + to.generator - from.generator
		r.Strangers = max(0, (to.machine-from.machine-ours).Seconds()/r.Seconds)
	}
	if r.Measured == 0 {
		return
	}
	n := float64(r.Measured)
	r.PerSecond = n / r.Seconds
	r.CPU = float64(used.CPU) / float64(time.Microsecond) / n
	r.OtherCPU = float64(to.others.minus(from.others).CPU) / float64(time.Microsecond) / n
	r.Writes = float64(to.segments-from.segments) / n
	r.OwnCPU = float64(to.generator-from.generator) / float64(time.Microsecond) / n
}

func quantiles(h *hdrhistogram.Histogram) Latency {
	return Latency{h.ValueAtQuantile(50), h.ValueAtQuantile(99), h.ValueAtQuantile(99.9), h.Max()}
}

func (l Latency) String() string {
	us := func(n int64) time.Duration { return time.Duration(n) * time.Microsecond }
	return fmt.Sprintf("%s, %s, %s, %s", us(l.P50), us(l.P99), us(l.P999), us(l.Max))
}

// Print writes the result as a table.
func (r *Result) Print(to io.Writer) {
	w := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	row := func(name, format string, args ...any) { fmt.Fprintf(w, "%s\t%s\n", name, fmt.Sprintf(format, args...)) }
	p := r.Profile
	row("profile", "%s: %s", p.Name, p.Describe())
	if r.Sent > 0 {
		r.printTraffic(row)
	}
	if len(r.Pids) == 0 {
		row("server", "not measured: name its process with --pid")
	} else {
		row("CPU while measured", "%.2f cores the server, %.2f cores neither it nor px stress", r.CPUCores, r.Strangers)
		row("server memory", "%.1f MiB, %.1f KiB a session over what it had before", float64(r.Memory)/(1<<20), r.PerHead/1024)
	}
	if quiet := r.Quiet.Latency.P99; quiet > 0 {
		row("before the flood", "latency %s; %.2f cores and %.1f MiB the server", r.Quiet.Latency, r.Quiet.CPUCores, float64(r.Quiet.Memory)/(1<<20))
		row("p99 beside it, to that before", "%.2f", float64(r.Latency.P99)/float64(quiet))
		row("the flood", "%d messages of one person; %d silent connections, %d of them open at the end; %d people with new names, of which %d are theirs since",
			r.Flood.Said, r.Flood.Connected, r.Flood.Open, r.Flood.Names, r.Flood.Claimed)
	}
	joined := fmt.Sprint(r.Arrivals)
	if p.Talk == 0 {
		joined = fmt.Sprintf("%d of %d", r.Arrivals, p.Sessions)
	}
	row("sessions joined", "%s; p50, p99, p99.9, max %s", joined, r.Arrival)
	if r.Alone != (Guests{}) {
		row("px client beside them", "%s until a word is back; alone %s", r.Guests.Said, r.Alone.Said)
		row("px status beside them", "%s; alone %s", r.Guests.Status, r.Alone.Status)
	}
	if p.Ramp == 0 && p.Talk == 0 {
		row("joining, all of them", "%.2f s, %.2f s of server CPU", r.JoinSeconds, r.JoinCPUSeconds)
	}
	w.Flush() //nolint:errcheck // the terminal or pipe may be gone
	for _, f := range r.Faults {
		fmt.Fprintln(to, "WRONG:", f)
	}
}

func (r *Result) printTraffic(row func(name, format string, args ...any)) {
	row("sent, acknowledged", "%d, %d", r.Sent, r.Acknowledged)
	row("delivered", "%d", r.Delivered)
	row("lost, doubled, out of order, altered", "%d, %d, %d, %d", r.Lost, r.Doubled, r.OutOfOrder, r.Altered)
	row("deliveries a second", "%.0f over %.1f s", r.PerSecond, r.Seconds)
	if r.Measured > 0 {
		row("latency p50, p99, p99.9, max", "%s", r.Latency)
		row("own message back", "%s", r.Own)
	}
	if len(r.Pids) > 0 {
		row("server CPU a delivery", "%.3f us", r.CPU)
		row("server writes a delivery", "%.4f", r.Writes)
	}
	row("generator CPU a delivery", "%.3f us", r.OwnCPU)
}

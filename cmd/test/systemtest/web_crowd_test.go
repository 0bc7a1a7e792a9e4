package systemtest

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	mathrand "math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"

	"positivity-exchange/cmd/internal/load/stress"
)

const (
	benchRoom     = "general"
	benchMessage  = "a message of some words, with *bold* text and a link: https://example.org/page"
	benchMessages = 50 // A page drops its top rows this often, so every measurement includes that once.
	benchInterval = time.Second / 2
	oneVisibleIn  = 10          // see crowd.mostlyHidden
	sentMark      = " sent-at-" // followed by Unix microseconds
)

// crowd is a number of simulated tabs in one room. They reconnect and report their view as the page does.
type crowd struct {
	b       *testing.B
	url     string
	build   string
	cookies []string

	reportInterval time.Duration // see scroll.js; 0 for a build whose page reports every frame

	hidden, unfocused atomic.Bool
	mostlyHidden      atomic.Bool  // only one tab in oneVisibleIn is visible
	bytes             atomic.Int64 // of the received frames

	ready, displayed atomic.Int64 // tabs that show the room, and messages that they have displayed
	readyVisible     atomic.Int64 // of ready, the tabs that stay visible with mostlyHidden
	rejected         atomic.Int64 // logins that ended with an error on the page

	mu        sync.Mutex
	latencies []time.Duration
}

// open connects all tabs, a few at a time. They stay until the returned function is called.
func (c *crowd) open() (closeAll func()) {
	ctx, cancel := context.WithCancel(c.b.Context())
	var tabs sync.WaitGroup
	for i, cookie := range c.cookies {
		tabs.Go(func() {
			sums := map[string]string{}
			for failures := 1; ctx.Err() == nil; failures++ {
				if c.follow(ctx, i, cookie, sums) {
					failures = 1
				}
				backoff := min(100*time.Millisecond<<min(failures, 6), 5*time.Second)
				sleep(ctx, backoff/2+mathrand.N(backoff/2))
			}
		})
		await(c.b, "logins", func() bool { return i-int(c.ready.Load()) < 48 })
	}
	c.awaitAll()
	return func() {
		cancel()
		tabs.Wait()
	}
}

func (c *crowd) awaitAll() {
	await(c.b, "all tabs", func() bool { return int(c.ready.Load()) == len(c.cookies) })
}

// follow runs one connection of a tab, and reports whether it got as far as showing the room. sums has
// the checksums of the tab's rows.
func (c *crowd) follow(ctx context.Context, tab int, cookie string, sums map[string]string) (wasReady bool) {
	staysVisible := tab%oneVisibleIn == 0
	isHidden := func() bool { return c.hidden.Load() || (c.mostlyHidden.Load() && !staysVisible) }
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	options := websocket.DialOptions{
		HTTPHeader: http.Header{"Origin": {c.url}, "Cookie": {cookie}}, CompressionMode: websocket.CompressionNoContextTakeover,
	}
	conn, _, err := websocket.Dial(ctx, c.url+"/live", &options)
	if err != nil {
		return false
	}
	context.AfterFunc(ctx, func() { conn.Close(websocket.StatusGoingAway, "") })
	conn.SetReadLimit(-1)
	p := &simulatedPage{t: c.b, conn: conn}
	err = p.send(params{
		"do": "hello", "page": rand.Text(), "build": c.build, "text": fmt.Sprint("tab", tab), "room": benchRoom, "sums": sums,
		"canWait": isHidden(),
	})
	go func() { // The gateway disconnects a silent page.
		for sleep(ctx, 25*time.Second); ctx.Err() == nil && p.send(params{"do": "ping"}) == nil; {
			sleep(ctx, 25*time.Second)
		}
	}()
	var visible []int
	var reportedAt time.Time
	var reported string
	for scroll, frames := 0, 1; err == nil; frames++ {
		var f webFrame
		var data []byte
		if _, data, err = conn.Read(c.b.Context()); err == nil {
			c.bytes.Add(int64(len(data)))
			err = json.Unmarshal(data, &f)
		}
		if f.Scroll != nil {
			scroll = f.Scroll.Number
		}
		if f.Refused != "" || f.Page != nil && f.Page.Error != "" {
			c.rejected.Add(1)
			return wasReady
		}
		for _, id := range f.Gone {
			delete(sums, id)
		}
		for _, row := range f.Rows {
			sums[row[0]] = row[3]
			position, local, _ := strings.Cut(row[0][1:], "-")
			if seq, _ := strconv.Atoi(position); local == "0" && (visible == nil || seq > visible[len(visible)-1]) {
				visible = append(visible[max(0, len(visible)-19):], seq)
				c.display(row[2], wasReady)
			}
		}
		if len(f.Rows) == 0 || visible == nil {
			continue
		}
		if !wasReady {
			wasReady = true
			c.ready.Add(1)
			defer c.ready.Add(-1)
			if staysVisible {
				c.readyVisible.Add(1)
				defer c.readyVisible.Add(-1)
			}
		}
		hidden := isHidden()
		setting := fmt.Sprint(hidden, c.unfocused.Load(), scroll)
		if setting == reported && time.Since(reportedAt) < c.reportInterval {
			continue
		}
		reported, reportedAt = setting, time.Now()
		err = p.send(params{
			"do": "view", "room": benchRoom, "visible": visible, "obscured": visible[:1], "inThread": []int{}, "frames": frames,
			"focused": !hidden && !c.unfocused.Load(), "hidden": hidden, "atEnd": true, "scroll": scroll, "silent": true,
		})
	}
	return wasReady
}

func (c *crowd) display(html string, isNew bool) {
	_, after, found := strings.Cut(html, sentMark)
	if !found || !isNew {
		return
	}
	sent, _ := strconv.ParseInt(after[:16], 10, 64)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.latencies = append(c.latencies, time.Since(time.UnixMicro(sent)))
	c.displayed.Add(1)
}

// deliveryCost is what one server needs for a crowd.
type deliveryCost struct {
	cpu, latency float64 // in µs: per message and tab, and the median
	memory       float64 // in KB per tab
	bytes        float64 // per message and tab
}

func usageOf(b *testing.B, server *process) stress.Usage {
	usage, err := stress.UsageOf([]int{server.cmd.Process.Pid})
	if err != nil {
		b.Fatal(err)
	}
	return usage
}

// measure posts messages to a crowd, of which the first warmUp are not counted. empty is the server's usage without tabs.
func (c *crowd) measure(server *process, empty stress.Usage, warmUp int, post func(text string)) deliveryCost {
	var memory float64
	postSome := func(count int) {
		want := c.displayed.Load() + int64(count*len(c.cookies))
		for range count {
			next := time.Now().Add(benchInterval)
			post(fmt.Sprint(benchMessage, sentMark, time.Now().UnixMicro()))
			sleep(c.b.Context(), time.Until(next))
			memory = max(memory, float64(usageOf(c.b, server).Memory-empty.Memory))
		}
		await(c.b, "all deliveries", func() bool { return c.displayed.Load() >= want })
	}
	postSome(warmUp)
	c.mu.Lock()
	c.latencies, memory = nil, 0
	c.mu.Unlock()
	before := usageOf(c.b, server)
	c.bytes.Store(0)
	postSome(benchMessages)
	cpu, tabs := usageOf(c.b, server).CPU-before.CPU, float64(len(c.cookies))
	c.mu.Lock()
	defer c.mu.Unlock()
	slices.Sort(c.latencies)
	return deliveryCost{
		cpu: float64(cpu.Microseconds()) / tabs / benchMessages, latency: float64(c.latencies[len(c.latencies)/2].Microseconds()),
		memory: memory / tabs / 1000, bytes: float64(c.bytes.Load()) / tabs / benchMessages,
	}
}

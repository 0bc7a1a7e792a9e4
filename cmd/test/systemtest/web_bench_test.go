package systemtest

import (
	"crypto/rand"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms"
)

var (
	benchTabs     = flag.Int("web-tabs", 1000, "BenchmarkWebPages: tabs in the busy room, each with its own account")
	benchRooms    = flag.Int("web-rooms", 500, "BenchmarkWebPages: other rooms")
	benchAccounts = flag.Int("web-accounts", 2000, "BenchmarkWebPages: other accounts")
	benchUnread   = flag.Int("web-unread", 0, "BenchmarkWebPages: messages that the tabs miss before the first run")
	benchBuilds   = flag.String("web-builds", "current,released",
		"BenchmarkWebPages: the gateways to measure: current, released, a commit, or the absolute path of a binary")
	benchParts = flag.String("web-parts", "visible,unfocused,hidden,restart,return", "BenchmarkWebPages: what to measure")
	benchRuns  = flag.Int("web-runs", 1, "BenchmarkWebPages: how often to measure the broadcaster and each gateway, in turn")
)

func launchForBenchmark(b *testing.B, program string, args ...string) *process {
	p, err := launch(b, exec.Command(program, args...))
	if err != nil {
		b.Fatalf("%s: %v\n%s", program, err, p.log())
	}
	return p
}

func measureBroadcaster(b *testing.B, cookies []string) deliveryCost {
	server := launchForBenchmark(b, os.Args[0], broadcasterArg)
	defer server.kill()
	c, empty := &crowd{b: b, url: "http://" + server.addr("web"), cookies: cookies}, usageOf(b, server)
	defer c.open()()
	return c.measure(server, empty, 1, func(text string) {
		response, err := http.Post(c.url, "text/plain", strings.NewReader(text))
		if err != nil {
			b.Fatal(err)
		}
		response.Body.Close()
	})
}

// concurrently calls do with each number below count, a few at a time.
func concurrently(b *testing.B, count int, do func(i int) error) {
	const workers = 16
	var wg sync.WaitGroup
	for first := range workers {
		wg.Go(func() {
			for i := first; i < count && !b.Failed(); i += workers {
				if err := do(i); err != nil {
					b.Error(err)
				}
			}
		})
	}
	wg.Wait()
	if b.Failed() {
		b.FailNow()
	}
}

// benchAuthors is how many users with display names have written the history of the busy room.
const benchAuthors = 50

// benchCluster is a cluster with many rooms and accounts.
type benchCluster struct {
	dir, router string
	speaker     *client.Session // is in the busy room
	cookies     []string        // one for each tab
}

func startBenchCluster(b *testing.B) benchCluster {
	c := benchCluster{dir: b.TempDir()}
	startShard(b, c.dir, "s1", "--rate-limit", "off")
	c.router = startRouter(b, c.dir).addr("client")
	c.speaker = connectTo(b, "speaker", c.router)
	drainEvents(c.speaker)
	for i := range benchAuthors {
		author := connectWithKey(b, fmt.Sprint("author", i), newKey(b), c.router)
		drainEvents(author)
		name := comms.ChangeName{User: author.User(), Do: comms.SetDisplayName, Value: fmt.Sprint("Ada Number ", i)}
		if err := author.ChangeName(b.Context(), name); err != nil {
			b.Fatal(err)
		}
		postAll(b, author, benchRoom, benchMessage, "@author1 "+benchMessage)
		author.Close()
	}
	postAll(b, c.speaker, benchRoom)
	// Accounts come first, because rooms make each login slower.
	concurrently(b, *benchAccounts, func(i int) error {
		options := client.Options{Routers: []string{c.router}, User: fmt.Sprint("other", i), Key: newKey(b), Claim: true}
		s, err := client.Connect(b.Context(), options)
		if err != nil {
			return err
		}
		return s.Close()
	})
	concurrently(b, *benchRooms, func(i int) error {
		return c.speaker.Create(b.Context(), fmt.Sprint("other-", i), "the topic of a room in which no tab is")
	})

	// The tabs register now, so that the first gateway to be measured has the same work as the others.
	for range *benchTabs {
		c.cookies = append(c.cookies, "px="+rand.Text())
	}
	server := c.startGateway(b, pxBinary(), freeAddr(b))
	closeAll := c.newCrowd(b, server).open()
	server.kill()
	closeAll()
	postAll(b, c.speaker, benchRoom, slices.Repeat([]string{benchMessage}, *benchUnread)...)
	return c
}

func (c benchCluster) startGateway(b *testing.B, program, addr string) *process {
	return launchForBenchmark(b, program, "web", "--data", c.dir, "--router", c.router, "--listen", addr,
		"--max-sessions", fmt.Sprint(4*len(c.cookies)))
}

func (c benchCluster) newCrowd(b *testing.B, server *process) *crowd {
	tabs := &crowd{b: b, url: server.addr("url"), build: buildOf(b, server.addr("url")), cookies: c.cookies}
	response, err := http.Get(tabs.url + "/scroll.js")
	if err != nil {
		b.Fatal(err)
	}
	defer response.Body.Close()
	script, _ := io.ReadAll(response.Body)
	if found := regexp.MustCompile(`reportInterval = (\d+)`).FindSubmatch(script); found != nil {
		tabs.reportInterval, _ = time.ParseDuration(string(found[1]) + "ms")
	}
	return tabs
}

// benchProgram returns the path of the px that an element of -web-builds names.
func benchProgram(b *testing.B, build string) string {
	switch {
	case build == "current":
		return pxBinary()
	case build == "released":
		return released.Px(b, released.Newest().Commit)
	case filepath.IsAbs(build):
		return build
	}
	return released.Px(b, build)
}

func measures(part string) bool { return slices.Contains(strings.Split(*benchParts, ","), part) }

// measureGateway reports the costs of one build's gateway. least is the broadcaster's cost.
func (c benchCluster) measureGateway(b *testing.B, program string, least deliveryCost) {
	addr := freeAddr(b)
	server := c.startGateway(b, program, addr)
	tabs, empty := c.newCrowd(b, server), usageOf(b, server)
	defer tabs.open()()
	defer func() { server.kill() }()
	post := func(text string) { postAll(b, c.speaker, benchRoom, text) }

	warmUp := 10 // The sessions finish their logins.
	if measures("visible") {
		cost := tabs.measure(server, empty, warmUp, post)
		b.ReportMetric(cost.cpu/least.cpu, "x-cpu")
		b.ReportMetric(cost.latency/least.latency, "x-latency")
		b.ReportMetric(cost.memory/least.memory, "x-memory")
		b.ReportMetric(cost.cpu, "cpu-µs")
		b.ReportMetric(cost.memory, "KB/tab")
		b.ReportMetric(cost.bytes, "bytes")
		warmUp = 2 // The tabs report their next state.
	}
	if measures("unfocused") {
		tabs.unfocused.Store(true)
		cost := tabs.measure(server, empty, warmUp, post)
		b.ReportMetric(cost.cpu, "cpu-unfocused-µs")
		b.ReportMetric(cost.memory, "KB/unfocused-tab")
		b.ReportMetric(cost.bytes, "bytes-unfocused")
	}
	if measures("hidden") {
		tabs.hidden.Store(true)
		cost := tabs.measure(server, empty, warmUp, post)
		b.ReportMetric(cost.cpu/least.cpu, "x-cpu-hidden")
		b.ReportMetric(cost.cpu, "cpu-hidden-µs")
	}
	if measures("restart") {
		tabs.mostlyHidden.Store(true)
		server.kill()
		await(b, "the tabs to disconnect", func() bool { return tabs.ready.Load() == 0 })
		began := time.Now()
		server = c.startGateway(b, program, addr)
		await(b, "the visible tabs", func() bool { return int(tabs.readyVisible.Load()) >= len(c.cookies)/oneVisibleIn })
		b.ReportMetric(time.Since(began).Seconds(), "restart-visible-s")
		tabs.awaitAll()
		b.ReportMetric(time.Since(began).Seconds(), "restart-s")
		sleep(b.Context(), 6*time.Second) // Hidden tabs finish their work after they have their rows.
		b.ReportMetric(usageOf(b, server).CPU.Seconds(), "restart-cpu-s")
	}
	if measures("return") { // Every tab is visible, and has the rows of many authors.
		tabs.hidden.Store(false)
		tabs.unfocused.Store(false)
		tabs.mostlyHidden.Store(false)
		server.kill()
		await(b, "the tabs to disconnect", func() bool { return tabs.ready.Load() == 0 })
		tabs.bytes.Store(0)
		server = c.startGateway(b, program, addr)
		tabs.awaitAll()
		sleep(b.Context(), 6*time.Second)
		b.ReportMetric(float64(usageOf(b, server).CPU.Microseconds())/1000/float64(len(c.cookies)), "return-ms/tab")
		b.ReportMetric(float64(tabs.bytes.Load())/1000/float64(len(c.cookies)), "return-KB/tab")
	}
	b.ReportMetric(float64(tabs.rejected.Load()), "rejected-logins")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkWebPages has one room of tabs at two messages a second. For the gateway of each build, it reports the cost
// of a delivery as multiples of a minimal broadcaster's, and the cost of a restart. The cluster is always this build's.
func BenchmarkWebPages(b *testing.B) {
	cluster := startBenchCluster(b)
	for range *benchRuns {
		var least deliveryCost
		if measures("visible") || measures("hidden") {
			least = measureBroadcaster(b, cluster.cookies)
			b.Logf("the broadcaster: %.0f µs per delivery, a median latency of %.0f µs, %.0f KB per tab",
				least.cpu, least.latency, least.memory)
		}
		for build := range strings.SplitSeq(*benchBuilds, ",") {
			b.Run(filepath.Base(build), func(b *testing.B) { cluster.measureGateway(b, benchProgram(b, build), least) })
		}
	}
}

package systemtest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/stress"
)

const benchMessage = "a message of some words, with *bold* text and a link: https://example.org/page"

// follow reads frames until the connection ends, and reports the last 20 rows as visible, as a browser would. It opens
// rooms one after another, and stays in the last. It adds 1 to ready once that is displayed, and then 1 to displayed
// for each new message.
func (p *simulatedPage) follow(first webFrame, rooms []string, ready, displayed *atomic.Int64) error {
	var room string
	var scroll int
	var visible []int
	// The first frame may already show the room, if the login was quick.
	for f, err := first, error(nil); ; f, err = p.next() {
		if err != nil {
			return err
		}
		if f.Page != nil && f.Page.Room != room {
			room, visible = f.Page.Room, nil
		}
		if f.Scroll != nil {
			scroll = f.Scroll.Number
		}
		for _, row := range f.Rows {
			position, local, _ := strings.Cut(row[0][1:], "-")
			if seq, _ := strconv.Atoi(position); local == "0" && (visible == nil || seq > slices.Max(visible)) {
				if visible = append(visible[max(0, len(visible)-19):], seq); len(rooms) == 0 {
					displayed.Add(1)
				}
			}
		}
		if len(f.Rows) == 0 || visible == nil {
			continue
		}
		err = p.send(params{"do": "view", "room": room, "visible": visible, "focused": true, "atEnd": true, "scroll": scroll})
		if err == nil && len(rooms) > 0 && room == rooms[0] {
			if rooms = rooms[1:]; len(rooms) == 0 {
				ready.Add(1)
			} else {
				err = p.send(params{"do": "open", "room": rooms[0]})
			}
		}
		if err != nil {
			return err
		}
	}
}

// BenchmarkWebPages opens 500 pages, each with its own account and three rooms of 100 messages, of which it displays one.
// It reports the memory of px web per page, and its CPU time per delivery, which is one message to one page. Each page
// receives three messages per second. It fails above 1 MB or 1 ms.
func BenchmarkWebPages(b *testing.B) {
	b.Run("100 per room", func(b *testing.B) { benchmarkWebPages(b, 5) })
	b.Run("500 per room", func(b *testing.B) { benchmarkWebPages(b, 1) })
}

// benchmarkWebPages divides the pages into groups that share their three rooms.
func benchmarkWebPages(b *testing.B, groups int) {
	const pages, messages = 500, 30 // messages that each page receives
	var rooms []string
	for i := range 3 * groups {
		rooms = append(rooms, fmt.Sprint("bench-", i))
	}
	dir := b.TempDir()
	startShard(b, dir, "s1", "--rate-limit", "off")
	router := startRouter(b, dir).addr("client")
	speaker := connectTo(b, "speaker", router)
	drainEvents(speaker)
	for _, room := range rooms {
		if err := speaker.Create(b.Context(), room, ""); err != nil {
			b.Fatal(err)
		}
		postAll(b, speaker, room, slices.Repeat([]string{benchMessage}, 100)...)
	}
	server := startWeb(b, dir, router)
	usage := func() stress.Usage {
		u, err := stress.UsageOf([]int{server.cmd.Process.Pid})
		if err != nil {
			b.Fatal(err)
		}
		return u
	}

	empty := usage()
	var ready, displayed atomic.Int64
	lost := make(chan error, pages)
	awaitPages := func(what string, done func() bool) {
		start := time.Now()
		await(b, what, func() bool {
			if time.Since(start) > time.Minute {
				b.Fatalf("timed out waiting for %s: %d pages are ready and have displayed %d messages", what, ready.Load(), displayed.Load())
			}
			if len(lost) > 0 {
				b.Fatalf("waiting for %s: a page lost its connection: %v", what, <-lost)
			}
			return done()
		})
	}
	for i := range pages {
		own := rooms[i%groups*3:][:3]
		order := slices.Concat(own[i%3:], own[:i%3])
		p, first := openSimulatedPage(b, server.addr("url"), fmt.Sprint("user", i), order[0], "")
		go func() { lost <- p.follow(first, order, &ready, &displayed) }()
		go func() { // The gateway disconnects a silent page.
			for p.send(params{"do": "ping"}) == nil {
				sleep(b.Context(), 25*time.Second)
			}
		}()
		awaitPages("logins", func() bool { return i-int(ready.Load()) < 48 })
	}
	awaitPages("all pages", func() bool { return ready.Load() == pages })
	sleep(b.Context(), 3*time.Second) // The sessions save their state.

	before, want := usage(), displayed.Load()+pages*messages/3
	memory := before.Memory
	for i := range messages {
		for group := range groups {
			postAll(b, speaker, rooms[group*3+i%3], benchMessage)
		}
		sleep(b.Context(), time.Second/3)
		memory = max(memory, usage().Memory)
	}
	awaitPages("all deliveries", func() bool { return displayed.Load() >= want })
	perPage, perDelivery := float64(memory-empty.Memory)/pages/1e6, (usage().CPU-before.CPU).Seconds()*1000/(pages*messages)
	b.ReportMetric(perPage, "MB/page")
	b.ReportMetric(perDelivery, "cpu-ms/delivery")
	b.ReportMetric((before.CPU-empty.CPU).Seconds()*1000/pages, "cpu-ms/login")
	b.ReportMetric(0, "ns/op")
	if perPage >= 1 || perDelivery >= 1 {
		b.Errorf("%.2f MB per page and %.2f ms per delivery, want less than 1 of each", perPage, perDelivery)
	}
}

package systemtest

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
)

// untilStored is long enough for a gateway to store a changed state.
const untilStored = 7 * time.Second

// furnish creates rooms with long topics, and puts them into the users' room lists.
func (c *bubbleCluster) furnish(rooms []string, users ...string) {
	ctx, bob := c.t.Context(), c.session("bob", nil)
	defer bob.Close()
	for _, room := range rooms {
		c.must(bob.Create(ctx, room, strings.Repeat("topic ", 20)))
	}
	for _, user := range users {
		s := c.session(user, nil)
		for i, room := range rooms {
			c.must(s.SetFact(ctx, "@"+user, roomlist.Entry{Room: room, IsListed: true, Place: i + 1}.Fact()))
		}
		s.Close()
	}
}

// readForADay posts to each room, and lets the users page, ssh, terminal and helper read that with those clients.
func (c *bubbleCluster) readForADay(rooms []string) {
	bob := c.session("bob", nil)
	defer bob.Close()
	helper, err := bot.New(c.t.Context(), func(ctx context.Context) (*client.Session, error) {
		return c.logIn(ctx, client.Options{User: "helper"})
	})
	c.must(err)
	var following sync.WaitGroup
	defer following.Wait()
	defer helper.Close()
	following.Go(func() {
		//nolint:errcheck // ends with Close
		helper.Follow(c.t.Context(), bot.InboxOptions{All: true}, func(bot.Event) error { return nil })
	})
	page, terminals := c.openPage("page", ""), []*readingTerminal{c.openSSH("ssh"), c.openTerminal("terminal", nil)}
	for _, room := range rooms {
		page.read(room, postAll(c.t, bob, room, "news"))
		for _, terminal := range terminals {
			terminal.press(keyNextUnread)
		}
		time.Sleep(time.Second)
	}
	page.quit()
	for _, terminal := range terminals {
		terminal.quit()
	}
}

func TestPersonalRoomsStopGrowing(t *testing.T) {
	inReadingBubble(t, func(t *testing.T) { readForDays(t, 12) })
}

func TestSoakPersonalRoomsStopGrowing(t *testing.T) {
	testlevel.Soak(t)
	inReadingBubble(t, func(t *testing.T) { readForDays(t, 80) })
}

// readForDays compares the peak size of each personal room with that of the first days. The cluster is off at night,
// which saves its heartbeats. The user page also has a terminal, which is away meanwhile.
func readForDays(t *testing.T, days int) {
	const trimBatch, firstDays = 2, 8
	dir, rooms, users := t.TempDir(), []string{"tea", "work"}, []string{"page", "ssh", "terminal", "helper"}
	c := startBubbleClusterIn(t, dir, trimBatch)
	c.furnish(rooms, users...)
	c.openTerminal("page", nil).quit()
	owner := c.session("page", nil)
	postAll(t, owner, "tea")
	root, err := owner.Send(t.Context(), "tea", "a question")
	c.must(err)
	kept := later.Entry{Room: "tea", Seq: root.Seq, Sent: root.Time}
	c.must(owner.SetFact(t.Context(), "@page", comms.Fact{Key: kept.Key(), Value: kept.Value()}))
	owner.Close()

	peak, earlyPeak := map[string]int{}, map[string]int{}
	for day := range days {
		c.readForADay(rooms)
		for _, user := range users {
			info, records := c.personalRoom(user)
			peak[user] = max(peak[user], len(fmt.Sprint(info.Facts, records)))
		}
		if day < firstDays {
			maps.Copy(earlyPeak, peak)
		}
		c.stop()
		time.Sleep(24 * time.Hour)
		c = startBubbleClusterIn(t, dir, trimBatch)
	}
	for _, user := range users {
		info, records := c.personalRoom(user)
		t.Logf("%s: peak of %d bytes in %d days, and %d in %d days", user, earlyPeak[user], firstDays, peak[user], days)
		if peak[user] > earlyPeak[user]*12/10 || info.First < uint64(days) {
			t.Errorf("%s has %d records from number %d on", user, len(records), info.First)
		}
	}

	bob := c.session("bob", nil)
	postAll(t, bob, "work", "one", "two", "three")
	postAll(t, bob, "tea")
	postInThread(t, bob, "tea", comms.Answer{Seq: root.Seq, User: "page"}, "an answer")
	away := c.openTerminal("page", nil)
	time.Sleep(untilStored)
	away.expect(`work +3\b`, `tea +@1\b`)
	away.run("/threads")
	away.expect("a question")
	away.inject(tcell.KeyEscape, 0, tcell.ModNone)
	away.run("/later list")
	away.expect("Later", "a question")
}

func TestRoomSwitchInPageStoresOnlyReadPositions(t *testing.T) {
	inReadingBubble(t, func(t *testing.T) {
		c, rooms := startBubbleCluster(t), []string{"tea", "work"}
		c.furnish(rooms, "ada")
		c.openPage("ada", "").quit()
		_, before := c.personalRoom("ada")
		bob, page := c.session("bob", nil), c.openPage("ada", "")
		for _, room := range rooms {
			page.read(room, postAll(t, bob, room, "news"))
			time.Sleep(untilStored)
		}
		page.quit()
		_, records := c.personalRoom("ada")
		if fact, _ := records[len(records)-1].Fact(); len(records) != len(before)+1 || !fact.TellsRead() {
			t.Errorf("got %+v, want one record of read positions", records[len(before):])
		}
	})
}

func TestDevicesKeepEachOthersSettingsAndDrafts(t *testing.T) {
	inReadingBubble(t, func(t *testing.T) {
		c := startBubbleCluster(t)
		c.furnish([]string{"tea", "work"}, "ada")
		first, second, page := c.openSSH("ada"), c.openSSH("ada"), c.openPage("ada", "")
		first.run("/set highlight outage")
		second.run("/set clock 12h")
		first.run("/join work")
		first.run("/move 1")
		first.write("about the budget")
		time.Sleep(untilStored)
		first.quit()
		second.run("/join tea")
		time.Sleep(untilStored)
		page.do(params{"do": "send", "id": "x1", "room": "general", "line": "/set bell off", "text": "/set bell off", "isNew": true})
		second.quit()
		page.quit()

		const order = `(?s)\n[^│]*work[^│]*│.*\n[^│]*general[^│]*│.*\n[^│]*tea`
		c.openTerminal("ada", nil).expect(order)
		next := c.openSSH("ada")
		for _, name := range []string{"highlight", "clock", "bell"} {
			next.run("/set " + name)
		}
		next.expect(order, "outage", "clock 12h", "bell false")
		next.run("/join work")
		next.expect("▸ about the budget")
		if info, _ := c.personalRoom("ada"); strings.Contains(info.Facts[comms.FactVisit], "topic") {
			t.Errorf("the saved state has topics: %s", info.Facts[comms.FactVisit])
		}
	})
}

func TestPageDoesNotResumeConversationThatWasLeft(t *testing.T) {
	inReadingBubble(t, func(t *testing.T) {
		c := startBubbleCluster(t)
		c.furnish([]string{"tea"}, "ada")
		postAll(t, c.session("bob", nil), "ada+bob", "hello")
		synctest.Wait() // The shard invites ada, who then leaves.
		c.must(c.session("ada", nil).SetFact(t.Context(), "@ada", comms.Fact{Key: comms.FactInvited + "ada+bob"}))
		c.openPage("ada", "ada+bob").quit()
		if info, _ := c.personalRoom("ada"); info.Facts[comms.FactRoom+"ada+bob"] != "" {
			t.Errorf("the account has joined the conversation: %v", info.Facts)
		}
	})
}

func TestTrimmingKeepsMessagesAndDistrustsTheClock(t *testing.T) {
	inReadingBubble(t, func(t *testing.T) {
		dir := t.TempDir()
		c := startBubbleClusterIn(t, dir, 2)
		ada := c.session("ada", nil)
		for i := range 10 {
			c.must(ada.SetFact(t.Context(), "@ada", comms.Fact{Key: comms.FactRead, Value: fmt.Sprint("tea:", i)}))
			if i == 4 {
				postAll(t, ada, "@ada", "a program's note")
			}
		}
		ada.Close()
		for _, wantFirst := range []uint64{0, 6} { // The first start is a year after the last message.
			c.stop()
			if wantFirst == 0 {
				time.Sleep(365 * 24 * time.Hour)
			}
			c = startBubbleClusterIn(t, dir, 2)
			time.Sleep(70 * time.Second) // No client opens the partition.
			if info, _ := c.personalRoom("ada"); info.First != wantFirst {
				t.Errorf("the room begins at %d, want %d", info.First, wantFirst)
			}
			postAll(t, c.session("bob", nil), "general", "the date is right")
		}
	})
}

// scanPersonalRoom runs retention scans on the data of expectPersonalRoom, each by a new shard and years after the data
// was written. It then calls check.
func (d *releaseData) scanPersonalRoom(scans int, check func(*bubbleCluster, *client.Session)) {
	synctest.Test(d.T, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)))
		for scan := 1; scan <= scans; scan++ {
			c := startBubbleClusterIn(t, filepath.Join(d.dir, "m4"), 0)
			ada := c.session("ada", ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
			postAll(t, ada, "general", "the date is right")
			time.Sleep(10 * time.Second)
			if scan == scans {
				check(c, ada)
			}
			ada.Close()
			c.stop()
		}
	})
}

// checkTrimmedPersonalRoom reads the trimmed room and its export.
func checkTrimmedPersonalRoom(d *releaseData) {
	d.scanPersonalRoom(3, func(c *bubbleCluster, _ *client.Session) {
		info, records := c.personalRoom("ada")
		if len(records) > 3 || comms.ParseVisit(info.Facts[comms.FactVisit]).Seq < info.First {
			c.t.Fatalf("%d records remain of %+v", len(records), info)
		}
	})
	d.expect("export --data m4 --files files rooms.jsonl")
	d.expect("import --data imported --files files rooms.jsonl")
	for _, data := range []string{"m4", "imported"} {
		d.Run(data, func(t *testing.T) {
			d := &releaseData{T: t, dir: d.dir, router: freeAddr(t)}
			up := d.command("server", "up --no-client --http off --gossip 127.0.0.1:0 --data "+data+" --listen "+d.router)
			if _, _, err := spawn(t, up); err != nil {
				t.Fatal(err)
			}
			d.awaitPort(d.router)
			d.expectPersonalRoom()
		})
	}
}

// checkPictureDeletedWhileMoving checks that no message remains whose file a backup would miss.
func checkPictureDeletedWhileMoving(d *releaseData) {
	d.scanPersonalRoom(1, func(c *bubbleCluster, ada *client.Session) {
		_, records := c.personalRoom("ada")
		newest := records[len(records)-1]
		if !newest.IsProfilePicture() {
			c.t.Fatalf("the newest record is %+v, want the picture's copy", newest)
		}
		c.must(ada.ChangeName(c.t.Context(), comms.ChangeName{User: "ada", Do: comms.SetPicture}))
		_, records = c.personalRoom("ada")
		if slices.ContainsFunc(records, func(r roomlog.Record) bool { return r.HasFile() }) {
			c.t.Error("a message still has the deleted picture")
		}
	})
}

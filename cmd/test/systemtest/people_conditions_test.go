package systemtest

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket/wsjson"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// workday is a team in which ada has a name and a picture, and has started a group and a thread with bob. The third
// user, vic, watches in a browser.
type workday struct {
	*team
	keys        map[string]ed25519.PrivateKey // by username
	url, cookie string                        // of the gateway, and of vic's browser
	picture     []byte
	group       string
	root        comms.Answer // in #launch
}

func startWorkday(t *testing.T) *workday {
	w := &workday{team: startTeam(t, t.TempDir(), []string{"s1"}), keys: map[string]ed25519.PrivateKey{}}
	w.cookie, w.picture = "px="+rand.Text(), squarePicture(t, 8)
	for _, user := range []string{"ada", "bob"} {
		w.keys[user] = newKey(t)
		w.users[user] = connectWithKey(t, user, w.keys[user], w.router)
		drainEvents(w.users[user])
	}
	w.startGateway()
	w.see("general", 0, "", "link a second device")
	w.setProfile("ada", "Ada King", w.picture)
	ada, bob := w.users["ada"], w.users["bob"]
	var err error
	w.group, err = ada.CreateGroup(testContext(t), []string{"bob", "vic"})
	w.must(err)
	postAll(t, ada, w.group, "plan of ada")
	postAll(t, bob, w.group, "plan of bob")
	w.must(bob.Create(testContext(t), "launch", ""))
	w.root = comms.Answer{User: "ada", Seq: postAll(t, ada, "launch", "the question")}
	postAll(t, bob, "launch")
	postReply(t, bob, "launch", w.root, "answer one")
	postReply(t, ada, "launch", w.root, "answer two")
	return w
}

// startGateway starts a gateway, which has no profiles cached.
func (w *workday) startGateway() { w.url = startWeb(w.t, w.dir, w.router).addr("url") }

// see opens a room as vic, with a thread unless root is 0, and sends a line unless it is empty. It waits until the page
// has all of the texts, except that it must lack those that start with "!".
func (w *workday) see(room string, root uint64, line string, texts ...string) {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(testContext(w.t), 2*time.Minute)
	defer cancel()
	p, f := openSimulatedPageWithCookie(w.t, w.url, w.cookie, "vic", room, "")
	defer p.conn.CloseNow()
	parts, isOpen := map[string]string{}, false // HTML by element ID
	for frame := (frameWithNotice{webFrame: f}); ; {
		maps.Copy(parts, frame.Parts)
		for _, id := range frame.Gone {
			delete(parts, id)
		}
		for _, row := range frame.Rows {
			parts[row[0]] = row[2]
		}
		parts["notice"] += frame.Notice
		if !isOpen && len(frame.Rows) > 0 {
			isOpen = true
			w.must(p.send(params{"do": "thread", "room": room, "seq": root}))
			if line != "" {
				w.must(p.send(params{"do": "send", "room": room, "id": rand.Text(), "text": line, "isNew": true}))
			}
		}
		page := strings.Join(slices.Sorted(maps.Values(parts)), "\n")
		wrong := slices.DeleteFunc(slices.Clone(texts), func(text string) bool {
			text, isAbsent := strings.CutPrefix(text, "!")
			return strings.Contains(page, text) != isAbsent
		})
		if len(wrong) == 0 {
			return
		}
		frame = frameWithNotice{}
		if err := wsjson.Read(ctx, p.conn, &frame); err != nil {
			w.t.Fatalf("waiting for %q in %s: %v\n%s", wrong, room, err, page)
		}
	}
}

type frameWithNotice struct {
	webFrame
	Notice string
}

// expireMessages lets retention remove the messages of the group and of #launch, and then posts as ada in both.
func (w *workday) expireMessages() {
	operator, s := w.operator()
	for _, room := range []string{w.group, "launch"} {
		w.must(operator.SetFact(testContext(w.t), s, room, comms.Fact{Key: comms.FactKeeps, Value: "2000"}))
		last := postAll(w.t, w.users["ada"], room, "the last message")
		await(w.t, "the messages to expire", func() bool {
			page, err := w.users["ada"].History(testContext(w.t), comms.History{Room: room, From: 1, Limit: 1})
			return err == nil && page.First >= last
		})
		w.must(operator.SetFact(testContext(w.t), s, room, comms.Fact{Key: comms.FactKeeps}))
	}
	postAll(w.t, w.users["ada"], w.group, "a new plan")
}

// restore continues with a cluster that is restored from a backup.
func (w *workday) restore() {
	files, rooms, dir := w.t.TempDir(), filepath.Join(w.t.TempDir(), "rooms.jsonl"), w.t.TempDir()
	mustPx(w.t, 0, "export", "--data", w.dir, "--files", files, rooms)
	mustPx(w.t, 0, "import", "--data", dir, "--files", files, rooms)
	w.team = startTeam(w.t, dir, []string{"s1"})
}

func (w *workday) failOver() {
	startShard(w.t, w.dir, "s2")
	w.nodes[0].kill()
}

// TestSoakPeopleUnderEveryCondition checks a display name, a picture, a group and a thread after each condition. In
// each case, bob then posts in the group and in the thread, and vic in the group.
func TestSoakPeopleUnderEveryCondition(t *testing.T) {
	testlevel.Soak(t)
	const name, picture, title = "<bdi>Ada King</bdi>", `src="pictures/ada/`, "<span>ada, bob</span>"
	unchangedGroup := []string{title, "plan of ada", name, picture, "!cannot read"}
	unchangedThread := []string{"the question", "answer two", ">3 replies</h2>"}
	for _, c := range []struct {
		name          string
		apply         func(*workday)
		hasProfile    bool
		group, thread []string // the texts for workday.see
	}{{
		name:   "blocking",
		apply:  func(w *workday) { w.admin("user block", "ada") },
		group:  []string{title, "plan of ada", "ada cannot read messages", "!" + name, "!" + picture},
		thread: unchangedThread,
	}, {
		name: "ignoring", hasProfile: true,
		apply:  func(w *workday) { w.see(w.group, 0, "/ignore ada", "plan of bob", "!plan of ada") },
		group:  []string{title, "!plan of ada", "!" + name, "!" + picture},
		thread: []string{"whom you ignore", ">2 replies</h2>", "!the question", "!answer two", "!" + name},
	}, {
		name:   "deletion",
		apply:  func(w *workday) { w.admin("user delete", "--yes", "ada") },
		group:  []string{"<span>bob (group)</span>", "plan of bob", "!plan of ada", "!" + name, "!" + picture},
		thread: []string{"first message was deleted", ">2 replies</h2>", "!the question", "!answer two", "!(deleted)"},
	}, {
		name: "retention", hasProfile: true, apply: (*workday).expireMessages,
		group:  []string{title, "a new plan", name, picture, "!plan of"},
		thread: []string{"no longer stored", ">1 reply</h2>", "!the question", "!answer two"},
	}, {
		name: "restore", hasProfile: true, apply: (*workday).restore, group: unchangedGroup, thread: unchangedThread,
	}, {
		name: "private", hasProfile: true, apply: (*workday).makePrivate, group: unchangedGroup, thread: unchangedThread,
	}, {
		name: "failover", hasProfile: true, apply: (*workday).failOver, group: unchangedGroup, thread: unchangedThread,
	}} {
		t.Run(c.name, func(t *testing.T) {
			w := startWorkday(t)
			c.apply(w)
			w.users["bob"] = connectWithKey(t, "bob", w.keys["bob"], w.router)
			drainEvents(w.users["bob"])
			postAll(t, w.users["bob"], w.group, "a later plan")
			postAll(t, w.users["bob"], "launch")
			postReply(t, w.users["bob"], "launch", w.root, "a later answer")
			if c.hasProfile {
				w.awaitProfile(w.users["bob"], "ada", "Ada King", w.picture)
			} else {
				w.awaitProfile(w.users["bob"], "ada", "", nil)
			}
			w.startGateway()
			w.see(w.group, 0, "vic agrees", slices.Concat(c.group, []string{"a later plan", "vic agrees", "!added bob"})...)
			w.see("launch", w.root.Seq, "", append(c.thread, "a later answer")...)
		})
	}
}

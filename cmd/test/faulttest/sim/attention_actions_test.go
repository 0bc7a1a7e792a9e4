package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// editMark occurs in the text of a message once for each edit, which tells the model what a screen has displayed.
const editMark = "!"

// act performs one random action. The user then usually looks away, and otherwise keeps watching the room.
func (w *team) act() {
	if w.oneIn(10) {
		w.moveShards()
	}
	if d := pick(w, w.devices); w.oneIn(3) && d.user != w.absent {
		w.toggle(d)
	}
	r := pick(w, slices.Concat(w.rooms, w.rooms[:2], w.rooms[:1]))
	if len(w.present(r.users())) == 0 {
		return
	}
	d := w.device(pick(w, w.present(r.users())))
	switch n := w.rng.IntN(100); {
	case n < 32:
		w.post(d, r, 1+w.rng.IntN(3))
	case n < 35:
		w.postLong(d, r)
	case n < 38:
		w.markUnread(d, r)
	case n < 40:
		d.acknowledge() // The model counts held messages as displayed; leaveUnattended covers them.
		w.restartGateway(d)
	case n < 42:
		w.leaveUnattended(d, r)
	case n < 45:
		w.post(d, r, 20+w.rng.IntN(100)) // often more than a page of history
	case n < 55:
		w.edit(d, r)
	case n < 67:
		w.readRoom(d, r)
	case n < 79:
		w.readThread(d, r)
	case n < 82:
		w.markRead(d, r)
	case n < 92:
		w.follow(d, r)
	case n < 95:
		w.startConversation(d, pick(w, w.users))
	default:
		d = w.device(pick(w, w.present(w.users)))
		w.joinOrLeave(d, pick(w, w.rooms[1:3]))
	}
	if !w.oneIn(4) {
		d.lookAway()
	}
	w.pass(time.Duration(w.rng.IntN(300)) * time.Millisecond)
}

// moveShards kills a shard, shuts one down or adds one.
func (w *team) moveShards() {
	shards := slices.DeleteFunc(w.cluster.living(membership.RoleShard), func(p *process) bool { return p.ending.Err() != nil })
	switch p := pick(w, shards); {
	case len(shards) <= 2, len(shards) == 3 && w.oneIn(3):
		w.t.Log("a shard joins")
		w.cluster.start(fmt.Sprint("s", len(w.cluster.processes)), membership.RoleShard, "")
	case w.isGentle, w.oneIn(3):
		w.t.Logf("%s leaves", p.name)
		p.cancel()
	case w.oneIn(3):
		w.t.Logf("%s is killed with its machine", p.name)
		p.powerOff()
		w.crashedAt = append(w.crashedAt, time.Now())
	default:
		w.t.Logf("%s is killed", p.name)
		p.kill()
		w.crashedAt = append(w.crashedAt, time.Now())
	}
}

// toggle switches a device on or off. A terminal sometimes loses its saved state, which makes it a new device.
func (w *team) toggle(d *device) {
	if d.Controller == nil {
		w.switchOn(d)
		return
	}
	w.awaitStorage(d)
	w.t.Logf("%s quits", d)
	d.acknowledge()
	d.stop()
	if d.kind == terminal && w.oneIn(3) {
		w.t.Logf("%s is replaced", d)
		d.home = w.t.TempDir()
	}
}

// awaitStorage waits until a device can store its read positions. A client that cannot do so within a second of quitting
// shares them only at its next start.
func (w *team) awaitStorage(d *device) {
	w.awaitLogin(d)
	w.awaitCluster()
	if _, err := d.Session().Facts(w.t.Context(), comms.PersonalRoom(d.user)); err != nil {
		w.t.Fatal(err)
	}
}

// restartGateway replaces the controller of a page, without any action of the user.
func (w *team) restartGateway(d *device) {
	r := w.room(d.st.Active)
	if d.kind != browser || r == nil || r.members[d.user] == nil {
		return
	}
	w.awaitStorage(d)
	w.t.Logf("the gateway of %s restarts", d)
	isFocused, followsEnd := !d.st.Blurred, d.st.Current().AtEnd()
	d.stop()
	d.start(r.name)
	w.awaitLogin(d)
	w.awaitRecords(d, r)
	d.ContinueView(followsEnd)
	if isFocused {
		d.focus()
	}
}

// leaveUnattended checks that a mention that arrives on a screen stays marked on another device until the user acts.
func (w *team) leaveUnattended(d *device, r *modelRoom) {
	sender := pick(w, w.present(r.users()))
	if sender == d.user {
		return
	}
	for _, other := range w.running(d.user) {
		other.lookAway()
	}
	w.open(d, r)
	d.do(d.ShowNewest)
	w.t.Logf("%s is unattended", d)
	d.isUnattended = true
	defer func() { d.isUnattended = false }()
	from, p := w.device(sender), &post{author: sender}
	w.open(from, r)
	text := w.number(p)
	w.write(from, r, 1, func() { from.run("%s @%s are you there?", text, d.user) })
	p.seq, r.posts = r.head, append(r.posts, p)
	p.setMentions([]string{d.user}, p.seq)
	hasItem := func(d *device) bool {
		_, ok := d.st.Item(r.name, p.seq)
		return ok
	}
	w.await("the display on "+d.String(), func() bool { return d.st.Current().Has(p.seq) && !hasItem(d) })
	if w.oneIn(2) {
		w.restartGateway(d)
	}
	w.pass(quietTime / 4)
	for _, other := range w.devices {
		if other.user != d.user || other == d {
			continue
		}
		if other.Controller == nil {
			w.switchOn(other)
		}
		w.awaitLogin(other)
		w.pass(quietTime / 4)
		w.await("the mark on "+other.String(), func() bool { return hasItem(other) })
	}
}

// markUnread marks a room as unread from one of the other users' messages on. The mark lasts until returnTo.
func (w *team) markUnread(d *device, r *modelRoom) {
	p := w.pickPost(r, func(p *post) bool { return p.author != d.user && !p.inThread && p.seq > r.members[d.user].joined })
	if p == nil {
		return
	}
	w.awaitCluster()
	w.open(d, r)
	for _, other := range w.running(d.user) {
		w.awaitLogin(other)
		other.acknowledge()
	}
	d.do(d.ShowNewest)
	w.pass(quietTime) // The mark replaces the read position, so that must include what the other devices have displayed.
	w.t.Logf("%s marks %s as unread from %d", d, r.name, p.seq)
	d.run("/unread #%d", p.seq)
	r.markUnread(d.user, p.seq)
	w.pass(quietTime / 4)
	if w.oneIn(2) {
		w.restartGateway(d)
	}
}

// returnTo opens a room that the user has marked as unread, and marks it as read.
func (w *team) returnTo(d *device, r *modelRoom) {
	if !r.isMarkedBy(d.user) {
		return
	}
	w.t.Logf("%s returns to %s, and marks it as read up to %d", d, r.name, r.head)
	w.awaitCluster()
	d.do(func() { d.Open(r.name) })
	d.do(func() { d.ReadRoom(r.head) })
	m := r.members[d.user]
	m.dismissed, m.isMarked = r.head, false
	w.pass(quietTime)
}

func (w *team) switchOn(d *device) {
	w.t.Logf("%s starts", d)
	d.start("")
}

func (w *team) awaitLogin(d *device) {
	w.await("the login of "+d.String(), func() bool { return d.st.Personal.Known && !d.st.Current().Joining })
}

// awaitRecords waits until a device has joined a room, and has learned of its newest record.
func (w *team) awaitRecords(d *device, model *modelRoom) {
	w.await("the join of "+d.String(), func() bool {
		r := d.st.Room(model.name)
		return r != nil && r.In() && !r.Joining && r.Last >= model.head && r.Link.State == client.LinkUp
	})
}

// awaitCluster waits until all shards have noticed which ones are running.
func (w *team) awaitCluster() {
	w.await("the failover", func() bool { return w.cluster.shutdownsComplete() && w.cluster.tablesAgree() })
}

// open shows a room in a focused window.
func (w *team) open(d *device, r *modelRoom) {
	w.awaitRecords(d, r)
	w.returnTo(d, r)
	if d.st.Active != r.name || d.st.Current().Thread.Root != 0 {
		d.st = d.st.CloseThread()
		d.Open(r.name)
	}
	d.focus()
	w.await("the first page on "+d.String(), func() bool { return d.st.Current().HasLoaded && !d.st.Current().Resumes })
}

// write calls send, and returns the next n records by the device's user that the room stores.
func (w *team) write(d *device, r *modelRoom, n int, send func()) (records []client.Message) {
	d.stored = nil
	send()
	if w.oneIn(30) {
		w.moveShards()
	}
	w.await("the acknowledgement for "+d.String(), func() bool {
		d.stored = slices.DeleteFunc(d.stored, func(m client.Message) bool { return m.Room != r.name || m.Seq <= r.head })
		return len(d.stored) >= n
	})
	r.head = d.stored[n-1].Seq
	return d.stored
}

// number returns the beginning of a new text for a message, which identifies it.
func (w *team) number(p *post) string {
	w.written++
	w.postOf[w.written] = p
	return fmt.Sprint("text ", w.written)
}

// text returns a new text for a message, and the users whom it mentions.
func (w *team) text(p *post, mentionsOneIn int) (text string, mentioned []string) {
	text = w.number(p)
	for _, user := range w.users {
		if w.oneIn(mentionsOneIn) {
			text, mentioned = text+" @"+user, append(mentioned, user)
		}
	}
	return text, mentioned
}

// pickPost returns one of the room's messages for which fits returns true, often a recent one, or nil.
func (w *team) pickPost(r *modelRoom, fits func(*post) bool) *post {
	posts := slices.DeleteFunc(slices.Clone(r.posts), func(p *post) bool { return p.isDeleted || !fits(p) })
	if len(posts) == 0 {
		return nil
	}
	if !w.oneIn(3) {
		posts = posts[max(0, len(posts)-4):]
	}
	return pick(w, posts)
}

// post sends n messages, some of them replies. Half of the time, the user has not opened the room, as with /msg.
func (w *team) post(d *device, r *modelRoom, n int) {
	w.awaitRecords(d, r)
	if d.st.Active == r.name || w.oneIn(2) {
		w.open(d, r)
	}
	var posts []*post
	var mentioned [][]string
	records := w.write(d, r, n, func() {
		for range n {
			p := &post{author: d.user}
			text, users := w.text(p, 8+n)
			pending := client.Pending{Room: r.name, Content: text}
			if target := w.pickPost(r, func(*post) bool { return true }); target != nil && w.oneIn(2+n/20) {
				p.target, p.inThread = pick(w, []*post{target, target.root(), target.root()}), !r.isDirect() && !w.oneIn(4)
				pending = state.AsReply(pending, comms.Answer{User: p.target.author, Seq: p.target.seq})
				pending.InThread = p.inThread
			}
			posts, mentioned = append(posts, p), append(mentioned, users)
			d.Post(pending)
		}
		d.draw()
	})
	for i, p := range posts {
		p.seq = records[i].Seq
		p.setMentions(mentioned[i], p.seq)
		w.t.Logf("%s posts %s %d: %q, in thread: %v", d, r.name, p.seq, records[i].Content, p.inThread)
	}
	r.posts = append(r.posts, posts...)
}

// postLong sends a message in two parts.
func (w *team) postLong(d *device, r *modelRoom) {
	w.open(d, r)
	p := &post{author: d.user, isLong: true}
	line := w.number(p) + "\n"
	end, mentioned := w.text(p, 2)
	text := strings.Repeat(line, comms.MaxContent*7/6/len(line)) + end
	records := w.write(d, r, 2, func() {
		d.Post(client.Pending{Room: r.name, Content: text})
		d.draw()
	})
	p.seq = records[0].Seq
	p.setMentions(mentioned, p.seq)
	r.posts = append(r.posts, p)
	w.t.Logf("%s posts %s %d, which is long and ends with %q", d, r.name, p.seq, end)
}

// edit edits or deletes one of the user's messages.
func (w *team) edit(d *device, r *modelRoom) {
	p := w.pickPost(r, func(p *post) bool { return p.author == d.user && !p.isLong })
	if p == nil {
		return
	}
	w.open(d, r)
	p.version++
	p.hasKeyword, p.hasTeam = false, false
	text, mentioned := w.text(p, 3)
	line := fmt.Sprintf("/edit #%d %s %s", p.seq, text, strings.Repeat(editMark, p.version))
	if w.oneIn(3) {
		line, mentioned, p.isDeleted = fmt.Sprintf("/delete #%d", p.seq), nil, true
	}
	w.write(d, r, 1, func() { d.run("%s", line) })
	p.setMentions(mentioned, r.head)
	w.t.Logf("%s posts %s %d: %s", d, r.name, r.head, line)
}

// readRoom opens a room, and may page through it or jump to its end.
func (w *team) readRoom(d *device, r *modelRoom) {
	w.open(d, r)
	for range w.rng.IntN(4) {
		w.pass(300 * time.Millisecond)
		if w.oneIn(5) {
			d.do(d.ShowNewest)
		} else if len(d.st.Current().Lines) > 0 {
			d.do(func() { d.scroll(pick(w, []int{-screenLines, -screenLines, screenLines})) })
		}
	}
	w.t.Logf("%s reads %s up to %d", d, r.name, r.members[d.user].position)
}

// readThread displays the first lines of a thread, or all of them.
func (w *team) readThread(d *device, r *modelRoom) {
	reply := w.pickPost(r, func(p *post) bool { return p.target != nil })
	if reply != nil {
		w.openThread(d, r, reply.root(), pick(w, []int{2, 3, 1000}))
	}
}

func (w *team) openThread(d *device, r *modelRoom, root *post, lines int) {
	w.t.Logf("%s reads %d lines of the thread %s %d", d, lines, r.name, root.seq)
	w.awaitRecords(d, r)
	w.returnTo(d, r)
	d.Open(r.name)
	d.st, d.threadLines = d.st.OpenThread(root.seq), lines
	d.focus()
	w.await("the thread on "+d.String(), func() bool { return !d.st.Current().IsLoadingThread() })
}

func (w *team) markRead(d *device, r *modelRoom) {
	w.open(d, r)
	w.t.Logf("%s marks %s as read up to %d", d, r.name, r.head)
	d.do(func() { d.ReadRoom(r.head) })
	r.members[d.user].dismissed = r.head
}

// follow follows or unfollows a thread, whether or not the user follows it already.
func (w *team) follow(d *device, r *modelRoom) {
	p := w.pickPost(r, func(p *post) bool { return p.target != nil || w.oneIn(4) })
	if p == nil || r.isDirect() {
		return
	}
	w.openThread(d, r, p.root(), 1)
	root, m, c := p.root(), r.members[d.user], choice{after: r.head, follows: w.oneIn(2)}
	w.t.Logf("%s follows %s %d after %d: %v", d, r.name, root.seq, c.after, c.follows)
	d.st.Notice = ""
	d.run("%s", map[bool]string{true: "/follow", false: "/unfollow"}[c.follows])
	m.choices[root] = append(m.choices[root], c)
	w.await("the confirmation for "+d.String(), func() bool { return strings.Contains(d.st.Notice, "this thread") })
}

// startConversation sends the first direct message to another user.
func (w *team) startConversation(d *device, other string) {
	r := newModelRoom(comms.Conversation(d.user, other))
	if other == d.user || w.room(r.name) != nil {
		return
	}
	w.t.Logf("%s writes to %s", d, other)
	r.join(d.user)
	r.join(other)
	w.rooms = append(w.rooms, r)
	d.do(func() { d.Open(r.name) })
	w.post(d, r, 1)
}

func (w *team) joinOrLeave(d *device, r *modelRoom) {
	switch {
	case r.members[d.user] != nil:
		w.awaitRecords(d, r)
		w.returnTo(d, r)
		for _, other := range w.running(d.user) { // A join that is still in progress would override the leave.
			w.awaitRecords(other, r)
		}
		w.t.Logf("%s leaves %s", d, r.name)
		d.run("/close %s", r.name)
		r.leave(d.user)
		w.awaitCluster()
		w.pass(quietTime / 2) // Until the user's other devices have left too, they would add the room again.
	case r.away[d.user] != nil:
		w.join(d, r)
		w.markRead(d, r) // Devices differ in whether they count the messages since the user left.
	case !comms.IsPrivate(r.name):
		w.join(d, r)
	}
}

func (w *team) join(d *device, r *modelRoom) {
	w.t.Logf("%s joins %s after %d", d, r.name, r.head)
	r.join(d.user)
	d.do(func() { d.Open(r.name) })
	w.open(d, r)
}

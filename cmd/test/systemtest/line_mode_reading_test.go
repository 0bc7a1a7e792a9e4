package systemtest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/plain"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/resources/testkit/testlevel"
)

// This file checks what interactive line mode prints of an account's rooms, and that reading changes nothing.

// lineOffice is an office whose user has not started line mode yet.
type lineOffice struct {
	*office
	login client.Options
	opts  plain.Options // for start
	term  *lineTerminal
	seen  int // the length of the output that enter has returned
}

func inLineOffice(t *testing.T, test func(*testing.T, *lineOffice)) {
	testlevel.System(t)
	synctest.Test(t, func(t *testing.T) {
		c := startBubbleCluster(t)
		dial := c.network.Host().Dial
		o := &lineOffice{office: newOffice(t, c.router, c.secret, dial)}
		o.login = client.Options{Routers: []string{c.router}, User: randomUserName, Key: o.key, Dial: dial}
		test(t, o)
	})
}

func (o *lineOffice) connect() *client.Session {
	s, err := client.Connect(o.t.Context(), o.login)
	o.must(err)
	o.t.Cleanup(func() { s.Close() })
	return s
}

// start starts line mode in the default room, and returns its first output.
func (o *lineOffice) start() string {
	term := &lineTerminal{office: o.office, entered: make(chan string, 100)}
	o.term, o.seen = term, 0
	opts := o.opts
	opts.Session, opts.Room, opts.TZ, opts.In, opts.Out = o.connect(), "general", "UTC", term, term
	ctx, stop := context.WithCancel(o.t.Context())
	ended := make(chan error)
	go func() { ended <- plain.Run(ctx, opts) }()
	o.t.Cleanup(func() {
		stop()
		<-ended
		close(term.entered)
	})
	return o.enter()
}

// enter enters lines, and returns the new output after some simulated seconds.
func (o *lineOffice) enter(lines ...string) string {
	for _, line := range lines {
		o.term.entered <- line
	}
	time.Sleep(3 * time.Second)
	output := o.term.look().Everything[o.seen:]
	o.seen += len(output)
	return output
}

// expect checks that the output has each text once.
func (o *lineOffice) expect(output string, texts ...string) {
	o.t.Helper()
	for _, text := range texts {
		if got := strings.Count(output, text); got != 1 {
			o.t.Errorf("%q is printed %d times, want once:\n%s", text, got, output)
		}
	}
}

func (o *lineOffice) setPersonal(key, value string) {
	fact := comms.Fact{Key: key, Value: value}
	o.must(o.sessions[randomUserName].SetFact(o.t.Context(), comms.PersonalRoom(randomUserName), fact))
}

// personal returns the account's settings whose keys have one of the prefixes.
func (o *lineOffice) personal(prefixes ...string) []comms.Fact {
	facts, err := o.sessions[randomUserName].Facts(o.t.Context(), comms.PersonalRoom(randomUserName))
	o.must(err)
	return slices.DeleteFunc(facts, func(fact comms.Fact) bool {
		return !slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(fact.Key, prefix) })
	})
}

func TestLineModePrintsEachMissedMessageOnce(t *testing.T) {
	inLineOffice(t, func(t *testing.T, o *lineOffice) {
		read := o.post("bob", "#team", "@ada read")
		o.setPersonal(comms.FactRead, comms.Marks{"team": {Read: read}}.String())
		for i := range 22 {
			time.Sleep(time.Second)
			o.post("bob", []place{"#tea", "#team"}[i%2], fmt.Sprintf("@ada missed %d.", i))
		}
		output := o.start()
		o.expect(output, "* older unread messages for you: 3 in #tea, #team, bob, ps42;", "missed 2.", "missed 21.")
		if got := strings.Count(output, "\nfor you: "); got != 20 || strings.Contains(output, "@ada read") {
			t.Errorf("got %d messages, want the newest 20 unread ones:\n%s", got, output)
		}

		o.post("bob", "#tea", "not for anyone")
		seq := o.post("bob", "#tea", "@ada deploy?")
		o.post("bob", "#general", "@ada live")
		want := fmt.Sprintf("for you: #tea %d bob: @ada deploy?\n#general bob: @ada live\n", seq)
		if got := o.enter(); len(got) != len(want) {
			t.Errorf("got %q, want the lines of %q", got, want)
		}
		o.expect(o.enter("/mentions"), "missed 0.", "missed 21.", "deploy?", "coffee?")
		o.expect(o.enter("/join tea", "/reply ack"), fmt.Sprintf("#tea ada: bob #%d: ack\n", seq))

		o.post("alex", conversationWith("alex"), "the first\nof two lines")
		o.must(o.sessions["alex"].Invite(t.Context(), randomUserName, o.rooms[conversationWith("alex")]))
		o.expect(o.enter(), "also following alex", "alex alex: the first\n", "of two lines")
	})
}

func TestReplyInLineModeAnswersTheLastAnnouncedMessage(t *testing.T) {
	inLineOffice(t, func(t *testing.T, o *lineOffice) {
		mention := o.post("bob", "#tea", "@ada lunch?")
		for range 3 {
			o.post("bob", "#tea", slices.Repeat([]string{"chatter"}, 50)...)
		}
		o.start()
		o.expect(o.enter("/join tea", "/reply yes"), fmt.Sprintf("#tea ada: bob #%d: yes\n", mention))

		o.post("bob", "#team", "@ada an older mention")
		root := comms.Answer{User: "ada", Seq: o.post("ada", "#team", "a question")}
		reply := client.Pending{Room: "team", Content: root.Content("an answer"), Answers: root.Seq, InThread: true}
		_, err := o.sessions["bob"].SendRecord(t.Context(), reply)
		o.must(err)
		o.expect(o.enter(), "an older mention", "an answer")
		o.expect(o.enter("/join team", "/reply thanks"), fmt.Sprintf("#team ada: ada #%d: @bob thanks\n", root.Seq))
	})
}

func TestReplyInLineModeNeverAnswersAnOlderMessageInstead(t *testing.T) {
	for name, last := range map[string]func(o *lineOffice){
		"deleted": func(o *lineOffice) {
			seq := o.post("bob", "#tea", "@ada the newer one")
			o.enter()
			o.must(o.sessions["bob"].Delete(o.t.Context(), "tea", seq))
		},
		"a role": func(o *lineOffice) {
			owner := comms.Fact{Key: comms.FactRole + "ada", Value: comms.RoleOwner}
			o.must(o.sessions["bob"].SetFact(o.t.Context(), "tea", owner))
		},
	} {
		t.Run(name, func(t *testing.T) {
			inLineOffice(t, func(t *testing.T, o *lineOffice) {
				o.post("bob", "#tea", "@ada the older one")
				o.start()
				last(o)
				o.enter()
				o.expect(o.enter("/join tea", "/reply my text"), "* not sent to #tea: /reply my text")
			})
		})
	}
}

func TestReplyInLineModeAnswersAMentionThatAnEditHasAdded(t *testing.T) {
	inLineOffice(t, func(t *testing.T, o *lineOffice) {
		o.start()
		edited := o.post("bob", "#tea", "lunch?")
		o.post("bob", "#tea", "@ada something else")
		o.enter()
		o.must(o.sessions["bob"].Edit(t.Context(), "tea", edited, "@ada lunch?"))
		o.enter()
		o.expect(o.enter("/join tea", "/reply yes"), fmt.Sprintf("#tea ada: bob #%d: yes\n", edited))
	})
}

func TestCommandsInLineModeChooseOnlyPrintedMessages(t *testing.T) {
	inLineOffice(t, func(t *testing.T, o *lineOffice) {
		o.post("bob", "#team", "never printed")
		o.start()
		announced := o.post("bob", "#tea", "@ada approve?")
		o.post("bob", "#tea", "never printed")
		o.enter()
		o.enter("/join team", "/react :tada:", "/join tea", "/react :tada:")
		for room, want := range map[string][]uint64{"team": nil, "tea": {announced}} {
			var got []uint64
			for _, rec := range o.history(t.Context(), o.sessions["bob"], room) {
				if len(rec.Fields.Reactions()) > 0 {
					got = append(got, rec.Seq)
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("#%s has reactions to %v, want %v", room, got, want)
			}
		}
	})
}

func TestReadingInLineModeChangesNothing(t *testing.T) {
	inLineOffice(t, func(t *testing.T, o *lineOffice) {
		seq := o.post("bob", "#tea", "@ada lunch?")
		page, err := o.sessions["bob"].History(t.Context(), comms.History{Room: "tea", From: seq, Limit: 1})
		o.must(err)
		reminder := later.Entry{Room: "tea", Seq: seq, Sent: page.Records[0].Time, Due: time.Now().UnixMilli() + 1000}
		o.setPersonal(reminder.Key(), reminder.Value())
		o.setPersonal(comms.FactRead, comms.Marks{"general": {Read: 1}, "tea": {Read: seq - 1}}.String())
		o.setPersonal(comms.FactUnread+"general", comms.Mark{Read: 1}.String())
		o.setPersonal(comms.FactUnread+"team", comms.Mark{Read: 1}.String())
		o.createRooms("new")
		time.Sleep(time.Minute)
		keys := []string{comms.FactRead, comms.FactUnread, comms.FactSeen, later.Prefix}
		before := o.personal(keys...)

		var told atomic.Int32
		other := o.connect()
		go func() {
			for e := range other.Events() {
				if e, is := e.(client.FactTold); is && e.Fact.TellsRead() && e.Fact.Value != "" {
					told.Add(1)
				}
			}
		}()
		o.must(other.Join(t.Context(), comms.PersonalRoom(randomUserName), nil))

		wanted := []string{fmt.Sprintf("for you: #tea %d ", seq), fmt.Sprintf("reminder: #tea %d ", seq)}
		o.expect(o.start(), wanted...)
		o.enter("hello", "/join team", "/join new", fmt.Sprint("/goto #tea/", seq), fmt.Sprint("/thread #", seq), "/find lunch")
		o.post("bob", "#tea", "@ada now?")
		o.expect(o.enter("/mentions"), wanted...)
		time.Sleep(11 * time.Minute) // A screen would have stored its positions by now.
		o.enter("/quit")
		if after := o.personal(keys...); !slices.Equal(after, before) || told.Load() > 0 {
			t.Errorf("got %v and %d live positions, want %v and none", after, told.Load(), before)
		}
		o.expect(o.start(), append(wanted, "now?")...)
	})
}

func TestLineModePrintsDisplayNamesOnlyForAUser(t *testing.T) {
	inLineOffice(t, func(t *testing.T, o *lineOffice) {
		o.opts.Backlog = 20
		if output := o.start() + o.enter("/dm alex", "/part"); strings.Contains(output, "Meyer") {
			t.Errorf("redirected output has a display name:\n%s", output)
		}
		o.opts.DisplayNames = true
		output := o.start()
		for _, name := range confusableNames() {
			if !strings.Contains(output, name) {
				t.Errorf("the backlog lacks %s:\n%s", name, output)
			}
		}
	})
}

func TestLineModeSharesTheRoomList(t *testing.T) {
	inLineOffice(t, func(t *testing.T, o *lineOffice) {
		o.createRooms("new")
		o.start()
		o.enter("/join new", "/part general")
		if got := o.personal(comms.FactJoined + "new"); len(got) != 1 {
			t.Errorf("the room list has %v, want #new", got)
		}
		o.enter("/quit")
		if output := o.start(); strings.Contains(output, "you are in #general") || !strings.Contains(output, "you are in #") {
			t.Errorf("the next start must open a room that the user has not left:\n%s", output)
		}
	})
}

func TestLineModePrintsARejectedMessage(t *testing.T) {
	inLineOffice(t, func(t *testing.T, o *lineOffice) {
		o.must(o.sessions["bob"].SetFact(t.Context(), "tea", comms.Fact{Key: comms.FactRole + "ada", Value: comms.RoleMuted}))
		o.start()
		o.expect(o.enter("/join tea", "my text"), "* not sent to #tea: ", "muted", "; the text was: my text\n")
		o.expect(o.enter("/join team", "/schedule 9am", "its text"), "* not sent to a room: its text\n")
	})
}

func TestCommandsInLineMode(t *testing.T) {
	inLineOffice(t, func(t *testing.T, o *lineOffice) {
		number := fmt.Sprint(o.post("bob", "#general", "lunch?"))
		o.start()
		for _, step := range [][2]string{
			{"/status at lunch", "your status is: at lunch"},
			{"/link #N", "#general/N"},
			{"/share #N #tea look", "link sent to #tea"},
			{"/follow #N", "now appear in Activity"},
			{"/thread #N yes", "#general ada: bob #N: yes"},
			{"/threads", "(1 reply) #general"},
			{"/unfollow #N", "no longer follow"},
			{"/later #N 2h", "reminder set for"},
			{"/later list", "#general N bob: lunch?"},
			{"/later #N done", "marked as done"},
			{"/remind me to call in 2h", "reminder set for"},
			{"/unread #N", "marked as unread"},
			{"/notify mentions", "notifications in #general: mentions"},
			{"/star", "starred #general"},
			{"/move 2", ""},
			{"/dnd 1h", "do not disturb is on"},
			{"/push", "Push notifications are off"},
			{"/device", "The code works once"},
			{"/invite-code list", "invitation"},
			{"/webhook", "webhook"},
			{"/delete-account", "Deletion requested"},
			{"/set", "/set timezone off"},
			{"/dm \"Priya Sharma\"", "* you are in ps42,"},
			{"/set clock 12h", "requires the full-screen client"},
			{"/retry", "/retry requires the full-screen client"},
		} {
			line, want := strings.ReplaceAll(step[0], "#N", "#"+number), strings.ReplaceAll(step[1], "N", number)
			output := o.enter(line)
			if !strings.Contains(output, want) {
				t.Errorf("%s printed %q, want %q", line, output, want)
			}
		}
		if got := o.personal(comms.FactUnread, comms.FactNotify, comms.FactStar, state.FactRoomOrder); len(got) != 4 {
			t.Errorf("stored %v, want the results of /unread, /notify, /star and /move", got)
		}
	})
}

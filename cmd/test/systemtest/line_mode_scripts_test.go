package systemtest

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// pipedCase is an input of px client, and the results on which a script can rely. Notices are not among them.
//
// Each case has new rooms, whose names replace HERE, THERE, BARRED and MUTED. The script runs as ada, and starts in HERE.
// That room has "earlier" from ada as message 2, and "@ada ping" from bob as message 3.
type pipedCase struct {
	name, input string
	room        string // replaces HERE as the value of --room
	status      int
	stored      string // the new messages and changes as "ROOM text", ordered by room, and separated by "|"
	printed     string // the output without the notices, ordered by room, and separated by "|"
}

func pipedCases() []pipedCase {
	return []pipedCase{
		{name: "messages", input: "one\n\n//two\n/me waves",
			stored: "HERE one|HERE /two|HERE /me waves", printed: "#HERE ada: one|#HERE ada: /two|#HERE * ada waves"},
		{name: "no missed messages", input: ""},
		{name: "quit", input: "one\n/quit\ntwo", stored: "HERE one", printed: "#HERE ada: one"},
		{name: "unknown command", input: "/fly away\none", stored: "HERE one", printed: "#HERE ada: one"},
		{name: "command for a screen", input: "/bare\none", stored: "HERE one", printed: "#HERE ada: one"},
		{name: "no question", input: " /join THERE", stored: "HERE  /join THERE", printed: "#HERE ada:  /join THERE"},
		{name: "@here is text", input: "@here one", stored: "HERE @here one", printed: "#HERE ada: @here one"},

		{name: "join", input: "/join THERE\none\n/msg #HERE two",
			stored: "HERE two|THERE one", printed: "#HERE ada: two|#THERE ada: one"},
		{name: "create an existing room", input: "/create THERE\none", stored: "THERE one", printed: "#THERE ada: one"},
		{name: "missing room", input: "/join nowhere\none\n/join HERE\ntwo", status: exitFailed},
		{name: "invalid room", input: "/join No!\none", status: exitFailed},
		{name: "ban", input: "/join BARRED\n/join HERE\none", status: exitFailed},
		{name: "missing first room", room: "nowhere", input: "/join HERE\none", status: exitFailed},
		{name: "room that is not joined", input: "/msg #THERE one\ntwo", status: exitFailed,
			stored: "HERE two", printed: "#HERE ada: two"},
		{name: "rejected message", input: "/join MUTED\none\n/join HERE\ntwo", status: exitFailed,
			stored: "HERE two", printed: "#HERE ada: two"},
		{name: "text after part", input: "/join THERE\n/part\none", status: exitFailed},
		{name: "part twice", input: "/join THERE\n/part\n/part HERE\n/msg #HERE one", status: exitFailed},
		{name: "join after part", input: "/part\n/join THERE\none", stored: "THERE one", printed: "#THERE ada: one"},

		{name: "edit", input: "one\n/edit two",
			stored: "HERE two|HERE edited #4", printed: "#HERE ada: one|#HERE ada: edited #4: two"},
		{name: "delete spares an earlier run", input: "/delete"},
		{name: "delete by number", input: "/delete #2", stored: "HERE deleted #2", printed: "#HERE ada: deleted #2"},
		{name: "edit that the shard rejects", input: "/edit #3 one"},
		{name: "reply without a message", input: "/reply one", status: exitFailed},
		{name: "reply after goto", input: "/goto 3\n/reply #3 one",
			stored: "HERE bob #3: one", printed: "#HERE 3 bob: @ada ping|#HERE ada: bob #3: one"},

		{name: "goto", input: "/goto 2", printed: "#HERE 2 ada: earlier|#HERE 3 bob: @ada ping"},
		{name: "invalid goto", input: "/goto soon\none", stored: "HERE one", printed: "#HERE ada: one"},
		{name: "goto a link", room: "THERE", input: "/goto #HERE/3\none",
			stored: "HERE one", printed: "#HERE 3 bob: @ada ping|#HERE ada: one"},
		{name: "goto a missing room", input: "/goto #nowhere/3\none", status: exitFailed},
		{name: "search", input: "/search PING\n/search", printed: "#HERE 3 bob: @ada ping"},
		{name: "thread", input: "/thread #2\none", stored: "HERE one", printed: "#HERE 2 ada: earlier|#HERE ada: one"},

		{name: "username", input: "/dm bob one\ntwo",
			stored: "ada+bob one|ada+bob two", printed: "bob ada: one|bob ada: two"},
		{name: "display name", input: `/dm "Bob Ross" one`, stored: "ada+bob one", printed: "bob ada: one"},
		{name: "ambiguous name", input: "/dm Sam\none", status: exitFailed},

		{name: "schedule without a text", input: "/schedule tomorrow 9am\none", status: exitFailed},
		{name: "failed cancellation", input: "/schedule cancel 99\none", status: exitFailed,
			stored: "HERE one", printed: "#HERE ada: one"},
		{name: "failed save", input: "/save 2\none", status: exitFailed, stored: "HERE one", printed: "#HERE ada: one"},
		{name: "failed upload", input: "/upload /no/such/file\none", status: exitFailed,
			stored: "HERE one", printed: "#HERE ada: one"},
	}
}

// lineModeBinary returns the client under test. The variable LINE_MODE_BINARY selects another, such as a release.
func lineModeBinary() string { return cmp.Or(os.Getenv("LINE_MODE_BINARY"), pxBinary()) }

func TestPipedLineMode(t *testing.T) {
	t.Parallel()
	c := startTeam(t, t.TempDir(), []string{"s1"})
	c.users = registerUsers(t, c.router, "ada", "bob", "sam1", "sam2")
	for user, name := range map[string]string{"bob": "Bob Ross", "sam1": "Sam One", "sam2": "Sam Two"} {
		c.must(c.users[user].ChangeName(t.Context(), comms.ChangeName{User: user, Do: comms.SetDisplayName, Value: name}))
	}
	for _, s := range c.users {
		drainEvents(s)
	}
	home := t.TempDir()
	code, err := c.users["ada"].NewDeviceCode(t.Context())
	c.must(err)
	awaitOutput(t, home, 0, "", "user", "register", "--router", c.router, "--code", code, "ada")
	c.must(c.users["bob"].Join(t.Context(), "ada+bob", nil))

	for i, want := range pipedCases() {
		t.Run(want.name, func(t *testing.T) {
			names, rooms := createScriptRooms(t, c.users["ada"], c.users["bob"], i)
			before := storedIn(t, c.users["bob"], rooms, nil)
			room := names.Replace(want.room)
			if room == "" {
				room = rooms[0]
			}
			cmd := exec.Command(lineModeBinary(), "client", "--router", c.router, "--user", "ada", "--room", room)
			cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home, "XDG_CONFIG_HOME="+home, "TZ=UTC")
			cmd.Stdin = strings.NewReader(names.Replace(want.input) + "\n")
			out, errs, status := runCommand(cmd)
			if status != want.status {
				t.Errorf("the status is %d, want %d", status, want.status)
			}
			if got, want := storedIn(t, c.users["bob"], rooms, before).text, names.Replace(want.stored); got != want {
				t.Errorf("stored %q, want %q", got, want)
			}
			if got, want := messageLines(out), names.Replace(want.printed); got != want {
				t.Errorf("printed %q, want %q", got, want)
			}
			if t.Failed() {
				t.Log(out, errs)
			}
		})
	}
	for _, fact := range c.personalOf(c.users["ada"]).Facts() {
		if strings.HasPrefix(fact.Key, comms.FactJoined) || fact.TellsRead() {
			t.Errorf("a script has stored %v", fact)
		}
	}
}

// createScriptRooms creates the rooms of a pipedCase. It returns all rooms in which the script could post, with HERE first.
func createScriptRooms(t *testing.T, ada, bob *client.Session, number int) (names *strings.Replacer, rooms []string) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var pairs []string
	for _, placeholder := range []string{"HERE", "THERE", "BARRED", "MUTED"} {
		room := fmt.Sprint(strings.ToLower(placeholder), number)
		must(bob.Create(t.Context(), room, ""))
		pairs, rooms = append(pairs, placeholder, room), append(rooms, room)
	}
	must(bob.SetFact(t.Context(), rooms[2], comms.Fact{Key: comms.FactRole + "ada", Value: comms.RoleBanned}))
	must(bob.SetFact(t.Context(), rooms[3], comms.Fact{Key: comms.FactRole + "ada", Value: comms.RoleMuted}))
	post := func(s *client.Session, text string) {
		must(s.Join(t.Context(), rooms[0], nil))
		_, err := s.Send(t.Context(), rooms[0], text)
		must(err)
		must(s.Leave(t.Context(), rooms[0]))
	}
	post(ada, "earlier")
	post(bob, "@ada ping")
	return strings.NewReplacer(pairs...), append(rooms, "general", "ada+bob")
}

// storedRecords has the ends of some rooms, and their records since an earlier value.
type storedRecords struct {
	heads map[string]uint64
	text  string // as in pipedCase.stored
}

func storedIn(t *testing.T, s *client.Session, rooms []string, since *storedRecords) *storedRecords {
	stored := &storedRecords{heads: map[string]uint64{}}
	var texts []string
	for _, room := range rooms {
		page, err := s.History(t.Context(), comms.History{Room: room, Before: comms.MaxSeq, Limit: 10})
		if err != nil {
			t.Fatal(err)
		}
		stored.heads[room] = page.Head
		for _, rec := range page.Records {
			if since == nil || rec.Seq <= since.heads[room] {
				continue
			}
			if rec.Fields.Here() {
				rec.Content += " (notifies)"
			}
			texts = append(texts, room+" "+rec.Content)
		}
	}
	stored.text = strings.Join(texts, "|")
	return stored
}

// messageLines returns the output of line mode in the form of pipedCase.printed.
func messageLines(output string) string {
	lines := slices.DeleteFunc(strings.Split(output, "\n"), func(line string) bool {
		return line == "" || strings.HasPrefix(line, "* ")
	})
	slices.SortStableFunc(lines, func(a, b string) int { return strings.Compare(strings.Fields(a)[0], strings.Fields(b)[0]) })
	return strings.Join(lines, "|")
}

// An external user has no public rooms, so a script names a private room by its title.
func TestPipedLineModeOfAnExternalUser(t *testing.T) {
	t.Parallel()
	c := startBoard(t)
	meg := registerUsers(t, c.router, "meg")["meg"]
	drainEvents(meg)
	c.addToBoard("meg")
	c.must(meg.SetFact(t.Context(), comms.PersonalRoom("meg"), comms.Fact{Key: comms.FactRoom + boardRoom, Value: "yes"}))
	device := linkDeviceThatMayFail(t, lineModeBinary(), c.router, meg)
	c.admin("access", "private")
	c.admin("user", "demote", "meg")
	run := func(input string, flags ...string) (string, error) {
		return device(input, append([]string{"client", "--router", c.router, "--user", "meg"}, flags...)...)
	}
	await(t, "the demotion", func() bool {
		out, _ := run("/rooms\n")
		return strings.Contains(out, "not available to external accounts")
	})
	for _, step := range []struct {
		input, room, want string
		fails             bool
	}{
		{input: "one\n", room: "board", want: "#board meg: one\n"},
		{input: "/join board\ntwo\n", want: "#board meg: two\n"},
		{input: "/mentions\n", want: "your only room"},
		{input: "lost\n/join board\nlost\n", fails: true},
		{input: "lost\n", room: "general", fails: true},
	} {
		out, err := run(step.input, "--room", step.room)
		if (err != nil) != step.fails || !strings.Contains(out, step.want) || strings.Contains(out, "meg: lost") {
			t.Errorf("%+v: ended with %v:\n%s", step, err, out)
		}
	}
}

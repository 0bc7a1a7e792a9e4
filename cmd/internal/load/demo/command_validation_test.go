package demo

import (
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestParseCommand(t *testing.T) {
	for text, want := range map[string]string{
		"kill s2": "kill s2", "KILL S2!": "kill s2", "  kill   2 ": "kill s2", "`kill s2`": "kill s2", "kill -9 s2": "kill s2",
		"@host please kill shard s2": "kill s2", "kill": "kill", "kill all": "kill all", "kill the router": "kill router",
		"Freeze s3.": "freeze s3", "thaw": "thaw", "drain s1": "drain s1", "add": "add", "add a shard": "add", "add s7": "add s7",
		"help": "help", "Status": "status",

		"": "", "please": "", "kill me": "", "kill me now": "", "kill s2 s3": "", "kill s2?": "", "do not kill s2": "", "killed s2": "",
		"kill s": "", "kill ../s2": "", "kill s12345": "", "help me": "", "add milk": "", "ended s2": "", "check": "",
		"kill" + strings.Repeat(" ", maxCommandLen): "",
	} {
		got := ""
		if c, ok := parse("ada", text); ok {
			got = strings.TrimSpace(string(c.Verb) + " " + c.Shard)
		}
		if got != want {
			t.Errorf("%q is %q, want %q", text, got, want)
		}
	}
	for _, text := range phrases() {
		if c, ok := parse("sim-bob", text); ok {
			t.Errorf("the simulated people's %q is %v", text, c)
		}
	}
}

func TestDecideChoosesShardOrRejects(t *testing.T) {
	three := clusterState{Running: []string{"s1", "s3", "s4"}, Here: "s3"}
	last := clusterState{Running: []string{"s2"}, Frozen: []string{"s1"}, Here: "s2"}
	full := clusterState{Running: strings.Fields("s1 s2 s3 s4 s5 s6 s7 s8"), Frozen: []string{"s9"}, Here: "s1"}
	for _, c := range []struct {
		shards     clusterState
		said, want string // want is the shard or the rejection
	}{
		{three, "kill s1", "s1"},
		{three, "kill", "s3"},
		{three, "freeze", "s3"},
		{three, "drain", "s3"},
		{three, "kill s2", "You can kill s1, s3 or s4."},
		{three, "drain all", "You can drain s1, s3 or s4."},
		{three, "add", "s2"},
		{three, "add s9", "s9"},
		{three, "add s1", "A new shard can be named s2, s5, s6, s7, s8 or s9."},
		{three, "add s10", "A new shard can be named s2, s5, s6, s7, s8 or s9."},
		{three, "thaw", "No shard is frozen."},
		{three, "status", ""},
		{last, "kill", "s2 is the last running shard, and the chat needs one. Type `add` first."},
		{last, "freeze s2", "s2 is the last running shard, and the chat needs one. Type `add` first."},
		{last, "drain s2", "s2 is the last running shard, and the chat needs one. Type `add` first."},
		{last, "kill s1", "s1"},
		{last, "drain s1", "s1 is frozen. Try `thaw s1` or `kill s1`."},
		{last, "thaw", "s1"},
		{last, "thaw s2", "s2 is not frozen. Try `thaw s1`."},
		{last, "add", "s3"},
		{full, "add", "The demo is limited to 9 shards. Try `kill`."},
	} {
		said, _ := parse("ada", c.said)
		done, got := validateCommand(c.shards, said)
		if got == "" {
			got = done.Shard
		}
		if got != c.want {
			t.Errorf("%q with %v: %q, want %q", c.said, c.shards, got, c.want)
		}
	}
}

// FuzzCommands checks that after any sequence of messages at least one shard is running, there are at most maxShards, and
// all have the demo's own names.
func FuzzCommands(f *testing.F) {
	f.Add("kill\nkill\nfreeze\ndrain\nkill\nkill s5\nthaw")
	f.Add("add\nadd s9\nadd 0\nadd\nadd\nadd\nadd all\nkill --data")
	f.Fuzz(func(t *testing.T, talk string) {
		s := clusterState{Running: strings.Fields("s1 s2 s3 s4 s5")}
		for line := range strings.Lines(talk) {
			s.Here = s.Running[0]
			c, ok := parse("ada", line)
			if !ok {
				continue
			}
			c, refusal := validateCommand(s, c)
			if refusal != "" {
				if err := comms.CheckContent(refusal); err != nil {
					t.Fatalf("%q is answered with %q: %v", line, refusal, err)
				}
				continue
			}
			s = s.after(c)
			if all := slices.Concat(s.Running, s.Frozen, s.unusedShardNames()); len(s.Running) == 0 || len(all) != maxShards {
				t.Fatalf("after %q there are %v", line, s)
			}
		}
	})
}

// after returns the cluster's state after the command.
func (s clusterState) after(c command) clusterState {
	isIt := func(name string) bool { return name == c.Shard }
	s.Running, s.Frozen = slices.DeleteFunc(slices.Clone(s.Running), isIt), slices.DeleteFunc(slices.Clone(s.Frozen), isIt)
	switch c.Verb {
	case add, thaw:
		s.Running = append(s.Running, c.Shard)
	case freeze:
		s.Frozen = append(s.Frozen, c.Shard)
	}
	return s
}

func TestListenerTurnsEventsIntoCommands(t *testing.T) {
	says := func(text string) client.Message {
		return client.Message{Room: Room, Record: comms.Record{Kind: comms.KindMessage, User: "ada", Content: text}}
	}
	comes := func(user string) client.Event { return client.Presence{Room: Room, Joined: []string{user}} }
	own, edit, topic := says("kill"), says("kill"), says("kill")
	own.Mine, edit.Fields, topic.Kind = true, comms.ChangeOf(1, "kill").Fields(), comms.KindTopic
	talk := slices.Repeat([]client.Event{says("hello")}, helpRepeatAfter+1)
	for name, c := range map[string]struct {
		events []client.Event
		want   []verb
	}{
		"a message":                           {[]client.Event{says("kill")}, []verb{kill}},
		"nothing else":                        {[]client.Event{own, edit, topic}, nil},
		"a newcomer who has the help":         {[]client.Event{says("hello"), comes("bob")}, nil},
		"newcomers who have not":              {append(slices.Clone(talk), comes("bob"), comes("eve")), []verb{help}},
		"people who are back after a failure": {slices.Concat([]client.Event{comes("bob")}, talk, []client.Event{comes("bob"), comes("sim-eve"), comes(HostName)}), nil},
	} {
		var l commandListener
		var got []verb
		for _, e := range c.events {
			if command, ok := l.commandFor(e); ok {
				got = append(got, command.Verb)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

package systemtest

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// hostileAnswers returns a fake server's handler that puts texts into every possible field.
func hostileAnswers(texts []string) func(string, comms.Command) []comms.Event {
	last := uint64(2 * len(texts))
	return func(_ string, command comms.Command) []comms.Event {
		switch c := command.(type) {
		case comms.ListRooms:
			list := comms.RoomList{Tag: c.Tag, Rooms: []comms.Room{{Name: "general"}}}
			for _, text := range texts {
				list.Rooms = append(list.Rooms, comms.Room{Name: text, Description: text}, comms.Room{Name: "go", Description: text})
			}
			return []comms.Event{list}
		case comms.ListPeople: // Line mode waits for this before it prints a name.
			return []comms.Event{comms.PeopleList{Tag: c.Tag}}
		case comms.JoinRoom:
			return []comms.Event{comms.UserJoinedRoom{Room: c.Room, Users: append([]string{"ada"}, texts...), Count: 1, Description: strings.Join(texts, " "), Head: last, HeadEpoch: 1, Epoch: 1}}
		case comms.History:
			p := comms.HistoryPage{Room: c.Room, Tag: c.Tag, Head: last}
			for i, text := range texts {
				seq := uint64(2*i + 1)
				p.Records = append(p.Records,
					comms.Record{Kind: comms.KindMessage, Seq: seq, Epoch: 1, User: text, ID: text, Time: 1_764_000_000_000, Content: text},
					comms.Record{Kind: comms.KindTopic, Seq: seq + 1, Epoch: 1, User: text, ID: text, Time: 1_764_000_000_000, Content: text})
			}
			return []comms.Event{p}
		case comms.SendMessage:
			events := []comms.Event{comms.Presence{Room: c.Room, Joined: texts, Count: 9}}
			for i, text := range texts {
				events = append(events, comms.UserMessage{Room: "go", User: text, ID: text, Content: "@ada " + text, Seq: last + 1 + uint64(i), Epoch: 1, Time: 1_764_000_000_000}) // triggers a notification
				events = append(events, comms.UserMessage{Room: c.Room, User: text, ID: text, Content: "@ada " + text, Seq: last + 1 + uint64(i), Epoch: 1, Time: 1_764_000_000_000})
			}
			return append(events, comms.UserMessage{Room: c.Room, User: "ada", ID: c.ID, Content: c.Content, Seq: last + 1 + uint64(len(texts)), Epoch: 1, Time: 1_764_000_000_000})
		}
		return nil
	}
}

// hostileTexts returns texts that are known to move the cursor, set the title, write the clipboard or break
// terminals.
func hostileTexts() []string {
	var every strings.Builder
	for r := rune(0); r <= 0x9f; r++ {
		every.WriteRune(r)
	}
	return []string{
		every.String(),
		"\x1b[2J\x1b[H\x1b[31mred\x1b[?1049l\x1bc",
		"\x1b]0;owned\x07\x1b]2;owned\x1b\\\x1bkowned\x1b\\",
		"\x1b]52;c;b3duZWQ=\x07\x1b]52;p;b3duZWQ=\x1b\\",
		"\x1b]8;;https://evil.example\x1b\\click\x1b]8;;\x1b\\",
		"\x1bPtmux;\x1b\x1b]52;c;b3duZWQ=\x07\x1b\\",
		"\u009b2J\u009d0;owned\u009c\u009d52;c;b3duZWQ=\u009c",
		"\u202egnitset\u202c \u2066a\u2069 \u200fb\u061c",
		"e" + strings.Repeat("\u0301", 10_000),
		strings.Repeat("\u0489", 10_000),
		strings.Repeat("👩‍👩‍👧", 50) + strings.Repeat("🇩🇪", 30) + strings.Repeat("日本", 50),
		"a\r\nb\tc\vd\fe\x00\x7f\u200b\u2060\ufeff",
	}
}

// TestHostileTextInARealTerminal displays the hostile texts, then checks that the layout, the title and the clipboard
// are intact.
func TestHostileTextInARealTerminal(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	router := fakeServer(t, hostileAnswers(hostileTexts()))
	config := filepath.Join(t.TempDir(), "client.toml")
	if err := os.WriteFile(config, []byte("desktop = \"osc777\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	w := term.client("ada", 80, 24, "--router", router, "--user", "ada", "--config", config)
	term.tmux("set-option", "-g", "set-clipboard", "on") // lets applications write buffers
	term.passThrough()
	term.tmux("set-option", "-wg", "allow-rename", "on")
	term.tmux("set-option", "-g", "set-titles", "on")
	term.tmux("set-buffer", "-b", "mine", "untouched")
	whole := func(screen string) bool {
		lines := strings.Split(strings.TrimRight(screen, "\n"), "\n")
		if len(lines) != 24 || !strings.HasPrefix(lines[0], " #general") || !strings.HasPrefix(lines[21], "────") || !strings.Contains(lines[21], "─┴─") ||
			!strings.HasPrefix(lines[22], " ada ▸") || !strings.HasSuffix(lines[23], "? help") {
			return false
		}
		for _, line := range lines[1:21] {
			if !strings.Contains(line, " │ ") && !strings.HasSuffix(line, " │") {
				return false
			}
		}
		return !strings.Contains(screen, "\u202e")
	}
	check := func(what string) {
		t.Helper()
		if got := term.tmux("list-buffers", "-F", "#{buffer_name}=#{buffer_sample}"); got != "mine=untouched\n" {
			t.Errorf("%s: the buffers are %q", what, got)
		}
		// The cursor moves until the client has finished drawing.
		await(t, what+": own title, name, screen and cursor", func() bool {
			got := term.tmux("display-message", "-p", "-t", "ada", "#{pane_title}/#{window_name}/#{alternate_on}/#{cursor_y}")
			if strings.Contains(got, "owned") {
				t.Fatalf("%s: title, name, screen and cursor are %q", what, got)
			}
			return strings.HasSuffix(got, "/1/22\n") && strings.Contains(got, "#general · px")
		})
	}
	w.see("history, whole", whole)
	check("history")
	w.line("/join go")
	w.seeText(" #go")
	w.keys("M-1")
	w.see("general again", whole)
	w.line("go on")
	w.see("messages, whole", func(screen string) bool { return whole(screen) && strings.Contains(screen, "go on") })
	check("messages")
	for range 12 {
		w.keys("PageUp")
		w.see("a page, whole", whole)
	}
	check("all pages")
	w.keys("M-l")
	w.see("bare", func(screen string) bool { return !strings.Contains(screen, "│") })
	w.keys("Escape")
	w.see("back", whole)
	w.keys("M-k")
	w.seeText("rooms, users, commands")
	w.keys("Escape")
	w.see("back again", whole)
	check("overlays")
	w.line("/names")
	w.seeText("Esc closes the list")
	check("names")
	w.keys("Escape")
	w.see("back from the names", whole)
	w.keys("M-End")
	plain := term.client("plain", 80, 24, "--plain", "--router", router, "--user", "ada")
	plain.seeText("* you are in #general")
	plain.line("go on") // triggers a presence event and messages
	plain.see("an own line behind all of it", func(screen string) bool { return strings.Contains(screen, "#general ada: go on") })
	if got := term.tmux("display-message", "-p", "-t", "plain", "#{pane_title}/#{window_name}/#{alternate_on}"); strings.Contains(got, "owned") || !strings.HasSuffix(got, "/0\n") {
		t.Errorf("plain: title, name and screen are %q", got)
	}
	plain.keys("C-c")
	plain.awaitExit()
	check("using line mode")
	// The user's own copy does reach the clipboard.
	w.line("/copy")
	await(t, "the copy", func() bool {
		return strings.Contains(term.tmux("list-buffers", "-F", "#{buffer_sample}"), "go on")
	})
	w.keys("C-q")
	w.awaitExit()
}

// TestCommandOutputIsSanitized checks that a server cannot control the terminal through the human-readable output of
// commands.
func TestCommandOutputIsSanitized(t *testing.T) {
	t.Parallel()
	texts := hostileTexts()
	router := fakeServer(t, func(user string, command comms.Command) []comms.Event {
		switch c := command.(type) {
		case comms.Status:
			report := comms.StatusReport{Cluster: texts[0]}
			for _, text := range texts {
				report.Members = append(report.Members, comms.MemberStatus{Name: text, Role: text, State: text, Client: text})
			}
			return []comms.Event{report}
		case comms.CreateRoom:
			return []comms.Event{comms.Error{Code: comms.CodeBadRoom, Message: strings.Join(texts, " "), Room: c.Room}}
		}
		return hostileAnswers(texts)(user, command)
	})
	for _, args := range [][]string{{"rooms"}, {"status"}, {"create", "den"}} {
		out, errs, _ := px(append(args, "--router", router)...)
		if printed := out + errs; strings.ContainsFunc(printed, func(r rune) bool { return r < 0x20 && r != '\n' || r >= 0x7f && r < 0xa0 || r == 0x202e }) || len(printed) < 100 {
			t.Errorf("px %s printed %.300q", args[0], printed)
		}
	}
}

// TestRegistrationErrorIsSanitized covers the server's own text for why a name cannot be registered.
func TestRegistrationErrorIsSanitized(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	go func() {
		for nc, err := ln.Accept(); err == nil; nc, err = ln.Accept() {
			conn := comms.NewServerConn(nc, time.Minute)
			defer conn.Close()
			conn.WriteEvent(comms.LoginSuccessful{Session: "abc"})
			command, _ := conn.ReadCommand()
			hello, _ := command.(comms.Hello)
			if hello.Claim {
				conn.WriteEvent(comms.Error{Code: comms.CodeNameTaken, Message: "\x1b]0;owned\x07the name is kept"})
			} else {
				conn.WriteEvent(comms.Welcome{Version: comms.Version, User: hello.User, Name: "fake", Boot: "b", Ticket: "t", Expires: time.Now().Add(time.Hour).UnixMilli()})
			}
		}
	}()
	w := term.client("ada", 80, 24, "--plain", "--router", ln.Addr().String())
	w.seeText("Username (leave empty")
	w.line("ada")
	w.seeText("cannot register the name")
	if title := term.tmux("display-message", "-p", "-t", "ada", "#{pane_title}"); strings.Contains(title, "owned") {
		t.Errorf("the title is %q", title)
	}
}

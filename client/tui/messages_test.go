package tui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/comms"
)

// shownIn returns the conversation's rows on an 80-column screen, trimmed and without the room list.
func shownIn(t *testing.T, st state.State) (rows []string) {
	t.Helper()
	a, s := newTestApp(t, 80, 24, st)
	defer s.Fini()
	a.draw()
	for _, row := range strings.Split(dump(s), "\n") {
		if _, text, ok := strings.Cut(row, "│"); ok && strings.TrimSpace(text) != "" {
			rows = append(rows, strings.TrimSpace(text))
		}
	}
	return rows
}

// TestTimeIsShownOncePerMinute expects it on the minute's first line, whether that is a message or not.
func TestTimeIsShownOncePerMinute(t *testing.T) {
	st := state.State{Page: state.PageChat, User: "ada", Now: noon}.Open("go").Apply(client.Joined{Room: "go"})
	st = st.Apply(client.Presence{Room: "go", Joined: []string{"bob"}})
	st = st.Apply(testMessage("go", "ada", "hello bob", 1)).Apply(testMessage("go", "bob", "lost", 2)).Apply(client.Cut{Room: "go", At: 1}).Apply(testMessage("go", "bob", "hello", 2))
	st.Now = noon.Add(40 * time.Second)
	st = st.Tell("go", "1 here: ada")
	want := []string{
		"────────────────── Monday 23 November · 14:02 ───────────────────",
		"bob joined",
		"ada hello bob ✓",
		"────────────── 1 message missing: lost in storage ───────────────",
		"bob hello                                              14:02",
		"1 here: ada",
	}
	if got := shownIn(t, st); strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// TestPastDateIsShownWhenItsFirstMessageIsHidden matters because week-old messages of a quiet room would look like
// today's.
func TestPastDateIsShownWhenItsFirstMessageIsHidden(t *testing.T) {
	st := state.State{Page: state.PageChat, User: "ada", Now: noon}.Open("go")
	for seq := range uint64(60) {
		st = st.Apply(testMessage("go", "bob", fmt.Sprintf("message %d", seq+1), seq+1))
	}
	for days, first := range map[int]string{0: "bob message 41", 7: "Monday 23 November"} {
		st.Now = noon.Add(time.Hour).AddDate(0, 0, days)
		if rows := shownIn(t, st); !strings.Contains(rows[0], first) || !strings.Contains(rows[0]+rows[1], "bob") || !strings.HasSuffix(rows[len(rows)-1], "message 60                                         14:22") {
			t.Errorf("after %d days:\n%s", days, strings.Join(rows, "\n"))
		}
	}
}

// TestWrappingAddsNoEmptyRow covers a space at the wrap point, in any position.
func TestWrappingAddsNoEmptyRow(t *testing.T) {
	for text, want := range map[string]string{
		"zzzz ":        "zzzz",
		"zzzz   ":      "zzzz",
		"zzzz \nyy":    "zzzz|yy",
		"zzzz  yy":     "zzzz|yy",
		"zz  yyyy":     "zz|yyyy",
		"zzz yy":       "zzz|yy",
		" zzzz":        "zzzz",
		"   zzzzzz":    "zzzz|zz",
		" zz yyyy":     " zz|yyyy",
		"zzzz\n\nyyyy": "zzzz||yyyy",
		"zzzzz ":       "zzzz|z ",
		"     y":       "y",
	} {
		rows := canvas.Wrap(text, 4)
		for i, row := range rows {
			rows[i] = row[:min(len(row), 4)] // as it is drawn
			if i < len(rows)-1 {
				rows[i] = strings.TrimRight(rows[i], " ")
			}
		}
		if got := strings.Join(rows, "|"); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

// TestBlankMessageIsVisible includes a message of invisible characters.
func TestBlankMessageIsVisible(t *testing.T) {
	for _, text := range []string{"  ", "\n\n", "\u200b", "\u3000\t"} {
		st := room(1, 1).Apply(testMessage("go", "eve", text, 2))
		if rows := shownIn(t, st); len(rows) != 3 || rows[2] != "eve (blank)" {
			t.Errorf("%q:\n%s", text, strings.Join(rows, "\n"))
		}
	}
}

// TestMessageNumbersAreNotTruncated covers long rooms and narrow windows, where no partial time may look like a
// number.
func TestMessageNumbersAreNotTruncated(t *testing.T) {
	for _, width := range []int{80, 40, 28} {
		for _, n := range []int{7, 1_234_567} {
			a, s := newTestApp(t, width, 24, room(n, 3).Tell("go", "without one"))
			defer s.Fini()
			a.showNumbers = true
			a.draw()
			got := texts(s)
			if strings.Contains(strings.ReplaceAll(got, " November · 14:", ""), " 14") {
				t.Errorf("%d columns: a piece of a time on\n%s", width, got)
			}
			for seq := n; seq < n+3; seq++ {
				if want := fmt.Sprintf(" %d message", seq); strings.Count(got, want) != 1 {
					t.Errorf("%d columns: no %q on\n%s", width, want, got)
				}
			}
		}
	}
}

// TestNameIsRepeatedAfterAnAction matters because the author's next message would read as part of the action.
func TestNameIsRepeatedAfterAnAction(t *testing.T) {
	st := state.State{Page: state.PageChat, User: "ada", Now: noon}.Open("go")
	for i, text := range []string{"/me waves", "eve: hi", "and more"} {
		st = st.Apply(testMessage("go", "bob", text, uint64(i+1)))
	}
	a, s := newTestApp(t, 80, 24, st)
	defer s.Fini()
	a.draw()
	if got := dump(s); !strings.Contains(got, "* bob waves") || !strings.Contains(got, "bob eve: hi") || strings.Contains(got, "bob and more") {
		t.Errorf("who said it?\n%s", got)
	}
}

// TestAnAlarmIsRed includes alarms that mention the user, as the replies in px demo do.
func TestAnAlarmIsRed(t *testing.T) {
	for text, want := range map[string]bool{"🔴 ada killed s2. 3 of 9 messages lost.": true, "ada killed s2 🔴": false} {
		st := chatState()
		a, s := newTestApp(t, 80, 24, st.Apply(testMessage("general", "host", text, st.Room("general").Last+1)))
		lines := a.st.Current().Lines
		if _, _, style := a.view().LineText(*lines[len(lines)-1]); (style == a.theme.Bad) != want {
			t.Errorf("%q is red: %v, want %v", text, !want, want)
		}
		s.Fini()
	}
}

func TestOnlyTheTextOfMessagesIsFormatted(t *testing.T) {
	file := comms.File{Name: "_draft_ plan.txt", Size: 1, SHA256: strings.Repeat("0", 64)}
	upload := testMessage("go", "bob", file.Content(), 1)
	upload.Fields = file.Fields()
	edit := testMessage("go", "bob", "edited", 3)
	edit.Fields = comms.ChangeOf(2, "```\nmake check\n```").Fields()
	topic := testMessage("go", "bob", "~~old~~ name", 6)
	topic.Kind = comms.KindTopic
	reply := testMessage("go", "eve", comms.Answer{User: "bob", Seq: 1}.Content("*thanks*"), 4)
	reply.Fields = comms.Answer{Seq: 1}.Fields()
	st := state.State{Page: state.PageChat, User: "ada", Now: noon}.Open("go")
	for _, m := range []client.Message{
		upload, testMessage("go", "bob", "make", 2), edit, reply, testMessage("go", comms.NoticeUser, "a *notice*", 5), topic,
	} {
		st = st.Apply(m)
	}
	a, s := newTestApp(t, 100, 24, st)
	defer s.Fini()
	a.chat.Tell("saved as `_a_`.txt")
	a.draw()
	got := dump(s)
	for _, want := range []string{
		"_draft_ plan.txt (1 B) /save 1", "↳ bob: [file] _draft_ plan.txt", " thanks", "make check", "(edited)", "a *notice*",
		"topic: ~~old~~ name", "saved as `_a_`.txt",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from\n%s", want, got)
		}
	}
	if strings.Contains(got, "```") {
		t.Errorf("the edited code block shows a fence:\n%s", got)
	}
}

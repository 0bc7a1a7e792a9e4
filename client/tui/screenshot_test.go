package tui

import (
	"fmt"
	"html"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/comms"
)

// day returns a typical state: 30 rooms, users and bots with long names, code, a link, emoji, unread messages and
// mentions.
func day() state.State {
	now := time.Date(2026, 11, 23, 14, 9, 0, 0, time.UTC)
	st := state.State{Page: state.PageChat, User: "ada", Now: now, Login: state.Login{Since: now, Router: client.RouterLink{Up: true, Addr: "localhost:8080"}}}
	var others []comms.Room
	for _, name := range strings.Fields("books databases food games good-news help introductions jobs learning networks open-source operations outdoors photos python random science security sports travel typography weather writing") {
		others = append(others, comms.Room{Name: name})
	}
	at := now.Add(-40 * time.Minute)
	say := func(room, user, text string) {
		r := st.Room(room)
		seq := r.Last + 1
		rec := comms.Record{Kind: comms.KindMessage, Seq: seq, User: user, ID: fmt.Sprint(seq), Time: at.UnixMilli(), Content: text}
		at = at.Add(35 * time.Second)
		st = seen(st.Apply(client.Message{Room: room, Record: rec, Mine: user == "ada"}))
	}
	people := []string{"ada", "bob", "build-frontend-east", "build-frontend-west", "eve", "margaret", "mia", "ruslan"}
	for _, name := range []string{"general", "go", "rust", "build", "music", "release-planning", "tea"} {
		st = st.Apply(client.Joined{Room: name, Users: people, Count: len(people), Description: "Everything and nothing"})
		st = st.Apply(client.RoomLink{Room: name, State: client.LinkUp, Shard: "s1"})
	}
	st = st.WithRooms(others).Open("general")
	for i := range 30 {
		say("general", people[i/2%3], []string{"good morning", "coffee is ready", "standup in five minutes?", "yes 👍"}[i%4])
	}
	at = now.Add(-7 * time.Minute)
	say("general", "bob", "has anyone tried adding a shard while people talk?")
	say("general", "eve", "yes: nobody noticed. `px where general` told me that it had moved 🎉")
	say("general", "margaret", "13 of 271 partitions move on a join, which is nearly the least there can be: https://en.wikipedia.org/wiki/Consistent_hashing")
	say("general", "mia", "@ada this is all it takes\n```go\nsession.Post(\"general\", \"hello\")\nfor event := range session.Events() {\n\tfmt.Println(event)\n}\n```")
	say("general", "build-frontend-east", "main is green")
	say("general", "build-frontend-west", "main is green, 日本語 too")
	say("general", "ada", "thanks, that works")
	say("go", "bob", "Go 1.26 is out")
	say("go", "eve", "and the tests pass")
	say("rust", "ruslan", "ada: does that hold for streams as well? I have one that never ends")
	say("build", "build-frontend-east", "3 of 1204 tests failed")
	say("release-planning", "margaret", "@ada can you look at the notes before five?")
	st.Now = now.Add(time.Second)
	return st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("and if one of them dies in betwe") })
}

// outage returns day's state after a shard has failed, with unsent messages.
func outage() state.State {
	st := day().Apply(client.RoomLink{Room: "general", State: client.LinkReconnecting, Shard: "s2"})
	for i, text := range []string{"is it only me?", "I shall wait"} {
		st = st.Posted(client.Pending{Room: "general", ID: fmt.Sprint("w", i), Content: text})
	}
	st.Now = st.Now.Add(3 * time.Second)
	return st
}

// TestPictures compares the client's screens, including colours, with SVG files, some of which the README shows. The
// flag -update regenerates them.
func TestPictures(t *testing.T) {
	for name, st := range map[string]state.State{"day": day(), "outage": outage()} {
		for _, size := range [][2]int{{40, 10}, {80, 24}, {120, 35}, {200, 50}} {
			comparePictures(t, name, st, size[0], size[1])
		}
	}
}

// TestGuidePicture numbers the parts of the screen that the manual's guide explains, in the margin beside each.
func TestGuidePicture(t *testing.T) {
	const w, h, margin = 80, 24, 24
	background := backgrounds["dark"]
	a, s := newTestApp(t, w, h, day())
	defer s.Fini()
	a.theme = canvas.NewTheme("auto", 256, background)
	a.draw()
	_, screen, _ := strings.Cut(strings.TrimSuffix(picture(s, background), "</svg>\n"), "/>\n") // without its head
	svg := pictureHead(w+2*margin/cellWidth, h, background)
	svg += fmt.Sprintf("<g transform=\"translate(%d)\">\n%s</g>\n", margin, screen)
	const left, right = 18, (w+2)*cellWidth + 2*margin - 18
	for i, part := range []struct {
		text   string
		x, row int
	}{
		{"rust", left, 3}, {"Alt-K", left, 8}, {"Activity", left, 23},
		{"#general", left, 0}, {"ada ▸", left, 22}, {"? help", right, 23},
	} {
		if !strings.Contains(pictureRow(s, part.row, 0, background), part.text) {
			t.Errorf("row %d lacks %q", part.row, part.text)
		}
		y := (part.row + 1) * cellHeight
		svg += fmt.Sprintf(`<circle cx="%d" cy="%d" r="8.5" fill="#c2255c"/>`, part.x, y)
		svg += fmt.Sprintf(`<text x="%d" y="%d" text-anchor="middle" fill="#fff">%d</text>`+"\n", part.x, y+5, i+1)
	}
	golden(t, "../../resources/docs/images/guide-terminal.svg", svg+"</svg>\n")
}

// comparePictures compares a screen on a dark and on a light background with its SVG files.
func comparePictures(t *testing.T, name string, st state.State, w, h int) {
	t.Helper()
	for look, background := range backgrounds {
		a, s := newTestApp(t, w, h, st)
		a.theme = canvas.NewTheme("auto", 256, background)
		a.draw()
		golden(t, fmt.Sprintf("testdata/%s-%dx%d-%s.svg", name, w, h, look), picture(s, background))
		s.Fini()
	}
}

// backgrounds holds the pictures' background colours, by name.
var backgrounds = map[string]tcell.Color{"dark": tcell.NewHexColor(0x16181d), "light": tcell.ColorWhite}

// ansiColours holds typical values of the first 16 terminal colours, for dark and light backgrounds.
var ansiColours = map[bool][16]int32{
	true:  {0x16181d, 0xe06c75, 0x98c379, 0xd8b26e, 0x61afef, 0xc678dd, 0x56b6c2, 0xd7dae0, 0x7f848e, 0xe06c75, 0x98c379, 0xe5c07b, 0x61afef, 0xc678dd, 0x56b6c2, 0xffffff},
	false: {0x24292f, 0xb31d28, 0x22863a, 0x8a6100, 0x005cc5, 0x7a3e9d, 0x0b7285, 0x6a737d, 0x6e7781, 0xb31d28, 0x22863a, 0x8a6100, 0x005cc5, 0x7a3e9d, 0x0b7285, 0xffffff},
}

const cellWidth, cellHeight = 8, 18 // in pixels

// picture draws a screen as SVG.
func picture(s tcell.SimulationScreen, background tcell.Color) string {
	_, w, h := s.GetContents()
	svg := pictureHead(w, h, background)
	for y := range h {
		svg += pictureRow(s, y, y, background)
	}
	return svg + pictureCursor(s, background) + "</svg>\n"
}

// pictureHead returns the start of the SVG for a screen of w columns and h rows.
func pictureHead(w, h int, background tcell.Color) string {
	return fmt.Sprintf("<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" font-family=\"ui-monospace,'DejaVu Sans Mono',Menlo,Consolas,monospace\" font-size=\"13.29\">\n", (w+2)*cellWidth, (h+1)*cellHeight) +
		fmt.Sprintf("<rect width=\"100%%\" height=\"100%%\" rx=\"6\" fill=\"#%06x\"/>\n", background.Hex())
}

// textColour returns the colour of plain text on a background.
func textColour(background tcell.Color) int32 {
	return map[bool]int32{true: 0xd7dae0, false: 0x24292f}[canvas.Luminance(background) < 0.5]
}

// pictureRow draws row y of a screen as row at of a picture. Text of one style is one element, stretched over its
// columns so that it aligns in any font.
func pictureRow(s tcell.SimulationScreen, y, at int, background tcell.Color) string {
	cells, w, _ := s.GetContents()
	cells = cells[y*w : (y+1)*w]
	hex := func(c tcell.Color, otherwise int32) string {
		if c == tcell.ColorDefault {
			return fmt.Sprintf("#%06x", otherwise)
		}
		if n := c - tcell.ColorValid; n < 16 {
			return fmt.Sprintf("#%06x", ansiColours[canvas.Luminance(background) < 0.5][n])
		}
		return fmt.Sprintf("#%06x", c.Hex())
	}
	var b strings.Builder
	for x := 0; x < w; {
		style, run, from := cells[x].Style, "", x
		for ; x < w && cells[x].Style == style; x++ {
			run += string(cells[x].Runes)
		}
		fg, bg, attrs := style.Decompose()
		front, back := hex(fg, textColour(background)), hex(bg, background.Hex())
		if attrs&tcell.AttrReverse != 0 {
			front, back = back, front
			fmt.Fprintf(&b, "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\"/>\n", (from+1)*cellWidth, at*cellHeight+cellHeight/2, (x-from)*cellWidth, cellHeight, back)
		}
		lead := len(run) - len(strings.TrimLeft(run, " "))
		if run = strings.TrimSpace(run); run == "" {
			continue
		}
		columns := x - from - lead
		for last := x - 1; len(cells[last].Runes) == 0 || string(cells[last].Runes) == " "; last-- {
			columns--
		}
		more, looks := "", map[tcell.AttrMask]string{tcell.AttrBold: ` font-weight="bold"`, tcell.AttrItalic: ` font-style="italic"`, tcell.AttrDim: ` opacity=".6"`}
		for _, attr := range slices.Sorted(maps.Keys(looks)) {
			if attrs&attr != 0 {
				more += looks[attr]
			}
		}
		if style.GetUnderlineStyle() != tcell.UnderlineStyleNone {
			more += ` text-decoration="underline"`
		}
		fmt.Fprintf(&b, "<text x=\"%d\" y=\"%d\" textLength=\"%d\" lengthAdjust=\"spacingAndGlyphs\" xml:space=\"preserve\" fill=\"%s\"%s>%s</text>\n",
			(from+lead+1)*cellWidth, at*cellHeight+22, columns*cellWidth, front, more, html.EscapeString(run))
	}
	return b.String()
}

// pictureCursor draws a screen's cursor, if it is visible.
func pictureCursor(s tcell.SimulationScreen, background tcell.Color) string {
	x, y, visible := s.GetCursor()
	if !visible {
		return ""
	}
	return fmt.Sprintf("<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"#%06x\" opacity=\".7\"/>\n", (x+1)*cellWidth, y*cellHeight+cellHeight/2, cellWidth, cellHeight, textColour(background))
}

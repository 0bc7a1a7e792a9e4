package chat

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

const (
	carriedText = "carried words"
	nextText    = "the next line"
)

// walkedLine is a command with its arguments.
type walkedLine struct {
	typed   string
	leadsTo string // the only place in which the next line may be posted; "" for the place of the command
}

// linesFor returns a command with the arguments that its row calls for and, if it opens a place, with wrong ones.
// A place is a room's title, a slash, and the root of a thread or 0.
func linesFor(t *testing.T, c syntax.Command) []walkedLine {
	args := map[syntax.Target]string{
		syntax.MessageForUser: " #1", syntax.OthersMessage: " #1", syntax.MessageAndPlace: " #1 #tea",
		syntax.User: " bob", syntax.UserAndTime: " bob", syntax.Users: " bob", syntax.Recipients: " #tea",
		syntax.Selection: " #1", syntax.OptionalMessage: " missing.txt --",
	}[c.Target]
	if c.Text != syntax.NoText {
		args += " " + carriedText
	}
	name := "/" + c.Name
	lines := map[string][]walkedLine{
		"join":     {{"/join tea", "tea/0"}, {"/join go", "go/0"}, {"/join tae", "tae/0"}},
		"dm":       {{"/dm bob " + carriedText, "bob/0"}, {name + args, ""}, {"/dm@bob", "nowhere"}},
		"create":   {{"/create milk " + carriedText, "milk/0"}},
		"private":  {{"/private jury " + carriedText, "jury/0"}},
		"goto":     {{"/goto #tea/1", "tea/0"}},
		"thread":   {{"/thread #2", "go/2"}, {name + args, ""}},
		"remind":   {{"/remind me to " + carriedText + " at 11pm", ""}, {"/remind me to " + carriedText, ""}, {"/remind me in 2h", ""}},
		"schedule": {{"/schedule 2h: " + carriedText, ""}, {"/schedule " + carriedText + " soon", ""}},
		"invite":   {{"/invite bob", ""}, {"/invite @bob #tea", ""}, {"/invite @bob #tae", ""}},
		"leave":    {{"/leave tea", ""}},
		"close":    {{"/close tea", ""}},
	}[c.Name]
	switch {
	case c.Opens != syntax.NoPlace && lines == nil:
		t.Fatalf("%s opens a place, and needs an example", name)
	case c.Opens != syntax.NoPlace:
		return append(lines, walkedLine{name, "nowhere"}, walkedLine{name + " ?!", "nowhere"})
	case lines == nil:
		return []walkedLine{{name + args, ""}}
	}
	return lines
}

// Every command is followed by a message, which is posted whole where the user has asked to be, or else is kept.
func TestTextAfterEveryCommandArrivesOrIsKept(t *testing.T) {
	links, places := []string{"slow", "online", "offline"}, []string{"go/0", "go/1", "failed"}
	links, places = testlevel.Size(t, links[:1], links), testlevel.Size(t, places[:1], places)
	for _, c := range syntax.Commands() {
		for _, line := range linesFor(t, c) {
			for _, link := range links {
				for _, from := range places {
					t.Run(line.typed+","+link+","+from, func(t *testing.T) {
						synctest.Test(t, func(t *testing.T) { line.walk(t, link, from) })
					})
				}
			}
		}
	}
}

func (line walkedLine) walk(t *testing.T, link, from string) {
	server, a, _ := newAccountFrontEnd(t)
	a.Views = noViews{}
	server.Mu.Lock()
	server.Rooms = append(server.Rooms, "tea", "ada+bob")
	server.Mu.Unlock()
	a.typed("/join tea\nzero\n/join go\none\ntwo\n")
	a.runFor(time.Second)
	a.typed(map[string]string{"go/1": "/thread #1\n", "failed": "/join typo\n"}[from])
	a.runFor(time.Second)
	a.SetView(View{Room: "go", Messages: []uint64{1, 2}})
	if link == "offline" {
		server.Kill()
		a.runFor(time.Second)
	}
	a.typed(line.typed + "\n")
	if link != "slow" { // Otherwise no response is handled before the next line.
		a.runFor(time.Second)
	}
	if a.st.Page != state.PageChat {
		return // The login form has the keyboard.
	}
	isCorrectable := a.st.Draft().String() == line.typed
	a.typed(nextText + "\n")
	if typed, _ := syntax.Parse(line.typed); typed.Row().Target == syntax.OwnMessage && a.input.Pick(1) {
		a.input.Answer()
	}
	a.runFor(RequestTimeout)

	server.Mu.Lock()
	defer server.Mu.Unlock()
	var places []string
	note := func(room string, root uint64, content string) {
		if strings.HasSuffix(content, nextText) {
			places = append(places, fmt.Sprintf("%s/%d", comms.RoomTitle(room, "ada"), root))
		}
	}
	for _, m := range server.Said {
		note(m.Room, m.Answers, m.Content)
		if strings.HasPrefix(line.typed, "/remind") && strings.Contains(m.Content, carriedText) && !comms.IsPrivate(m.Room) {
			t.Errorf("the note is in #%s", m.Room)
		}
	}
	kept := fmt.Sprint(a.st.Draft().String(), a.st.Save().NotSent)
	for _, r := range a.st.Rooms {
		for _, l := range r.Waiting {
			note(r.Name, l.Root(), l.Content)
		}
	}
	if isCorrectable { // The next line has become a part of the command.
		kept += fmt.Sprint(a.st.Inputs())
	}
	want := cmp.Or(line.leadsTo, from)
	isPosted := len(places) == 1 && places[0] == want
	isKept := len(places) == 0 && strings.Contains(kept, nextText)
	mayBeKept := isCorrectable || link == "offline" || from == "failed" || want == "nowhere" || want == "tae/0"
	if !isPosted && (!isKept || !mayBeKept) {
		t.Errorf("the next line is in %q, want %s; kept: %s; notice: %s", places, want, kept, a.st.Notice)
	}
	if strings.Contains(line.typed, carriedText) && !strings.Contains(fmt.Sprint(kept, a.st.Inputs()), line.typed) {
		t.Errorf("the command's text is neither listed nor in the input history; kept: %s", kept)
	}
}

func TestEditsAndUploadsInProgressAreSavedAsNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, _ := newAccountFrontEnd(t)
		a.typed("/join go\none\n")
		a.runFor(time.Second)
		a.SetView(View{Room: "go", Messages: []uint64{1}})
		a.typed("/edit #1 two\n/upload missing.txt -- notes\n")
		want := "[not confirmed in #go: /edit #1 two not sent to #go: /upload missing.txt -- notes]"
		if got := fmt.Sprint(a.st.Save().NotSent); got != want {
			t.Errorf("before the responses, got %s, want %s", got, want)
		}
		a.runFor(time.Second)
		if got, want := fmt.Sprint(a.st.Save().NotSent), "[not sent to #go: /upload missing.txt -- notes]"; got != want {
			t.Errorf("after the responses, got %s, want %s", got, want)
		}
	})
}

// runFor runs the event loop. It requires a synctest bubble.
func (a *frontEnd) runFor(d time.Duration) {
	for end := time.After(d); ; {
		select {
		case result := <-a.effects.Results:
			result()
		case e := <-a.SessionEvents():
			a.Apply(e)
		case <-end:
			return
		}
	}
}

// noViews displays nothing.
type noViews struct{ Views }

func (noViews) Help(string)      {}
func (noViews) List(string)      {}
func (noViews) Copy(string) bool { return true }
func (noViews) Quit()            {}

func TestDeleteCancelsARunningUpload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, _ := newAccountFrontEnd(t)
		a.typed("/join go\none\n")
		a.runFor(time.Second)
		a.SetView(View{Room: "go", Messages: []uint64{1}})
		a.typed("/upload missing.txt\n/delete\n")
		if got := a.st.Save().NotSent; len(got) > 0 || a.st.Notice != "the upload is cancelled" {
			t.Errorf("%v is unfinished, and the notice is %q, want only a cancelled upload", got, a.st.Notice)
		}
	})
}

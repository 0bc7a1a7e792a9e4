package command

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/internal/timetext"
	"positivity-exchange/client/people"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

func colleagues() namedAccounts {
	return namedAccounts{
		"ps42": "Priya Sharma", "alex": "Alex Meyer", "awong": "Alex Wong", "bob": "", "jg": "José García",
		"s1": "Sam Lee", "s2": "Sam Lee", "gg": "Gone Girl",
	}
}

// office returns a private server's room with the messages 2 to 6, in which all colleagues are present.
func office(tb testing.TB) state.State {
	users := []string{"alex", "awong", "bob", "jg", "ps42", "s1", "s2"}
	s := stateInRoom("go").Apply(client.People{Room: "go", Users: users, Count: len(users)})
	s.Server.Private, s.Profiles = true, &people.Cache{}
	if _, err := s.Profiles.Fetch(tb.Context(), colleagues(), users...); err != nil {
		tb.Fatal(err)
	}
	for i, said := range []string{"ada old minutes", "bob ada: tea?", "ada at three", "ada lunch at one?", "bob fine"} {
		user, text, _ := strings.Cut(said, " ")
		m := textMessage("go", user, text, uint64(i+2))
		m.Time = noon.UnixMilli()
		s = s.Apply(m)
	}
	return s
}

// resolved resolves a line with all its lookups. No message is found.
func resolved(tb testing.TB, s state.State, typed string, sight pending.Sight) pending.Intent {
	s.Lookups = map[pending.Lookup]state.LookupResult{}
	for {
		intent := Resolver{State: s, Zone: time.UTC, Clock: "15:04"}.Resolve(typed, sight)
		if !intent.Lookup.IsNeeded() {
			return intent
		}
		if _, isRepeated := s.Lookups[intent.Lookup]; isRepeated {
			tb.Fatalf("%q looks up %v twice", typed, intent.Lookup)
		}
		s.Lookups[intent.Lookup], _ = query.FindUsers(tb.Context(), colleagues(), s, intent.Lookup.Name)
	}
}

// outcome is "LINE | DESCRIPTION", "refused: REASON" or "asks: LINE | LINE".
func outcome(intent pending.Intent) string {
	switch {
	case intent.IsRefused:
		return "refused: " + intent.Does
	case intent.Options == nil:
		return intent.Line + " | " + intent.Does
	}
	var lines []string
	for _, option := range intent.Options[:len(intent.Options)-1] {
		lines = append(lines, option.Line)
	}
	return "asks: " + strings.Join(lines, " | ")
}

// wrote returns the result of a line that has posted or edited the message with an ID.
func wrote(id string) *pending.Written { return &pending.Written{ID: id} }

func TestResolve(t *testing.T) {
	sight := pending.Sight{OnScreen: []uint64{3, 4, 5, 6}, Newest: 6, Previous: wrote("ada5")}
	for typed, want := range map[string]string{
		"hello":           "hello | ",
		"Thanks, all":     "Thanks, all | ",
		" /* a comment":   " /* a comment | ",
		" /dm bob secret": "asks: /dm bob secret |  /dm bob secret",
		" /dm@bob secret": "asks: /dm@bob secret |  /dm@bob secret",
		" /usr/bin/env":   " /usr/bin/env | ",
		" /dn bob secret": "asks: /dn bob secret |  /dn bob secret",

		"/edit at two":    "/edit #5 at two | Replace your message of 12:00, “lunch at one?”",
		"/edit #4 at two": "/edit #4 at two | Replace your message of 12:00, “at three”",
		"/edit 4 apples":  "asks: /edit #4 apples | /edit #5 4 apples",
		"/edit 3 apples":  "/edit #5 3 apples | Replace your message of 12:00, “lunch at one?”",
		"/edit 1 apple":   "/edit #5 1 apple | Replace your message of 12:00, “lunch at one?”",
		"/edit 99 apples": "/edit #5 99 apples | Replace your message of 12:00, “lunch at one?”",
		"/edit #2 new":    "asks: /edit #2 new",
		"/edit #4 ":       "asks: /delete #4",
		"/delete 2":       "asks: /delete #2",
		"/delete 4":       "/delete #4 | Delete your message of 12:00, “at three”",
		"/delete #1":      "refused: #go has no message 1",
		"/reply yes":      "/reply #3 yes | Reply to bob's message of 12:00, “ada: tea?”",
		"/reply 6 yes":    "asks: /reply #6 yes | /reply #3 6 yes",
		"/react 2":        "/react #6 2 | React to bob's message of 12:00, “fine”",
		"/react 3 👍":      "/react #3 👍 | React to bob's message of 12:00, “ada: tea?”",
		"/pin":            "/pin #6 | Pin bob's message of 12:00, “fine”",

		"/share #go see":             "/share #6 #go see | Share in #go: bob's message of 12:00, “fine”",
		"/share #4 priya sharma see": "/share #4 @ps42 see | Share with Priya Sharma (ps42): your message of 12:00, “at three”",
		"/share sam lee see":         "asks: /share #6 @s1 see | /share #6 @s2 see",
		"/share #nowhere see":        "refused: you are not in #nowhere",
		"/share @ada":                "refused: " + shareUsage,

		"/topic #tea":        "asks: /join tea | /topic #tea",
		"/topic #1 priority": "/topic #1 priority | Set the topic of #go",
		"/private layoffs":   "/private layoffs | Create the private room “layoffs”",

		"/dm priya sharma hi":   "/dm @ps42 hi | Direct message to Priya Sharma (ps42)",
		"/dm bob\nhi":           "/dm @bob hi | Direct message to bob",
		"/dm alex hi":           "/dm @alex hi | Direct message to Alex Meyer (alex)",
		"/dm alex meyer hi":     "/dm @alex hi | Direct message to Alex Meyer (alex)",
		"/dm @alex wong hi":     "/dm @alex wong hi | Direct message to Alex Meyer (alex)",
		"/dm alex wong hi":      "asks: /dm @awong hi | /dm @alex wong hi",
		`/dm "alex wong"hi`:     "/dm @awong hi | Direct message to Alex Wong (awong)",
		"/dm priya hi":          "asks: /dm @ps42 hi",
		"/dm bob,pri hi":        "asks: /dm @bob,@ps42 hi",
		"/dm sam lee hi":        "asks: /dm @s1 hi | /dm @s2 hi",
		"/dm jose garcia ,bob":  "/dm @jg,@bob | Direct message to José García (jg), bob",
		"/dm Gone hi":           "/dm @gone hi | Direct message to gone",
		"/dm zed hi":            "refused: no user is named zed; /people TEXT finds users",
		"/invite bob adams":     "refused: no user is named adams; /people TEXT finds users",
		"/invite Alex Meyer jg": "/invite @alex,@jg | Add Alex Meyer (alex), José García (jg) to #go",
		"/invite @jg #go":       "/invite @jg #go | Add José García (jg) to #go",
		"/invite bob jg to #Go": "/invite @bob,@jg #go | Add bob, José García (jg) to #go",
		"/invite #go priya":     "asks: /invite @ps42 #go",
		"/invite bob #nowhere":  "refused: you are not in #nowhere",
		"/ban alex wong 2d":     "/ban @awong 2d | Ban Alex Wong (awong) from #go",
		"/ban Priya Shah":       "asks: /ban @ps42",
		"/ban guest7":           "/ban @guest7 | Ban guest7 from #go",

		"@alex can you look?":  "@alex can you look? | Notifies Alex Meyer (alex)",
		"@Alex Wong, look":     "asks: @awong, look | @Alex Wong, look",
		"Priya: can you look?": "Priya: can you look? | Notifies nobody. Tab inserts @ps42",
		"ask @José García!":    "ask @jg! | Notifies José García (jg)",
		"@Sam Lee look":        "asks: @s1 look | @s2 look | @Sam Lee look",
		"@Sam look":            "@Sam look | Notifies nobody. For Sam, write @s1 or @s2",
		"`@Priya` is code":     "`@Priya` is code | ",
	} {
		if got := outcome(resolved(t, office(t), typed, sight)); got != want {
			t.Errorf("%q:\n got %s\nwant %s", typed, got, want)
		}
	}
}

func TestRemindFindsTheTimeOfANote(t *testing.T) {
	for text, want := range map[string]string{
		"to call Bob at 3pm":                 "today 15:00",
		"to call Bob tomorrow at 3 pm.":      "Tue 24 Nov 15:00",
		"in 1h 30m to go to lunch on Friday": "today 13:30",
		"about the 2 invoices on fri":        "Fri 27 Nov 09:00",
		"to check in at 3pm":                 "today 15:00",
		"to book 2 days in an hour":          "today 13:00",
		"that Bob pays me tomorrow":          "Tue 24 Nov 09:00",
		"today at 2pm to be ready at 3pm":    "today 14:00",
		"fri 9am to prepare for Monday":      "Fri 27 Nov 09:00",
		"to call Bob on Dec 15th at 3pm":     "Tue 15 Dec 15:00",
		"to call Bob in 3 days at 9am":       "Thu 26 Nov 09:00",
		"to close ticket 42 at 3pm":          "today 15:00",
		"to call Bob this Friday at 10":      "Fri 27 Nov 10:00",
		"to call on March 3, 2031 at 3pm":    "Mon 3 Mar 2031 15:00",
		"to call every Monday at 9am":        "Mon 30 Nov 09:00 and every Mon at 09:00",
		"weekdays at 3pm to call Bob":        "today 15:00 and every weekday at 15:00",
		"to pay on the 1st of every month":   "Tue 1 Dec 09:00 and every month on the 1st at 09:00",
		"at 3pm to check each file":          "today 15:00",
		"to check each file at 3pm":          "today 15:00",
		"to call Jan at 3pm":                 "today 15:00",
		"to ship 1.2.3 15:00":                "today 15:00",
		"to get up at 06:30":                 "Tue 24 Nov 06:30",
		"to get up at 6:30 am":               "Tue 24 Nov 06:30",
	} {
		note := text[noteStart.FindStringIndex(text)[1]:]
		want = "Remind you " + want + " with a private note: " + quote(note)
		if got := resolved(t, office(t), "/remind me "+text, pending.Sight{}).Does; got != want {
			t.Errorf("%q:\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestRemindWithoutANote(t *testing.T) {
	for args, want := range map[string]string{
		"me to call Bob":                 errNoteUsage.Error(),
		"me to water every other Friday": timetext.ErrRepetition.Error(),
		"me to 3pm":                      errNoteUsage.Error(),
		"@bob to call at 3pm":            errNoteUsage.Error(),
		"me to call Bob yesterday":       "that time has passed",

		"me in 2 hours": "Remind you today 14:00 of bob's message of 12:00, “fine”",
		"#4 tomorrow":   "Remind you Tue 24 Nov 09:00 of your message of 12:00, “at three”",
		"done":          "Mark as done: bob's message of 12:00, “fine”",
		"":              "Keep for later: bob's message of 12:00, “fine”",
	} {
		if got := resolved(t, office(t), "/remind "+args, pending.Sight{Newest: 6}).Does; got != want {
			t.Errorf("%q:\n got %s\nwant %s", args, got, want)
		}
	}
}

func TestRemindRejectsAnUnclearTime(t *testing.T) {
	texts := []string{
		"at 3pm to call Bob tomorrow", "at 9am to prepare for Monday", "tomorrow to cancel the meeting at 3pm",
		"Monday at 2:30 to buy 3 apples", "to ask where he sat at 3pm", "to read John 3:16 tomorrow", "to buy cable 2m",
	}
	for _, end := range []string{
		"on the 15th at 3pm", "on 1/2 at 3pm", "on Feb 30 at 3pm", "on 30 February at 3pm",
		"next month at 3pm", "in a few days at 3pm", "Friday afternoon at 2pm", "the day after tomorrow",
		"tonight at 11:30", "tomorrow evening at 7:00", "on Friday next week at 3pm", "every other Monday at 9am",
		"every 2 days at 9am", "the first Monday of every month at 9am", "tomorrow and every day at 9am", "every hour",
		"at 3pm sharp every Friday", "every Friday afternoon", "every day at 3", "every day except Sunday",
		"at 3 tomorrow", "2 hours before noon", "in the sun", "by Friday",
		"tomorrow about rent at 3pm", "tmrw at 3pm", "at 3pm CET tomorrow", "at noon sharp on Monday", "at half past 3pm",
		"tomorrow at 3:15", "on fri about rent at 3pm", "in 3 days about rent at 3pm", "this evening at 7:00",
		"tommorow at 3pm", "tmw 3pm", "Weds at 3pm", "on 5.1. at 3pm",
		"am 5.1. 15:00", "5.1.2027 15:00", "am 5. um 15:00", "3. März 15:00", "morgen 15:00", "Freitag um 15:00",
		"demain 15:00", "明日 15:00", "1月5日 15:00", "غدا 15:00",
	} {
		texts = append(texts, "to call Bob "+end)
	}
	for _, text := range texts {
		if got := resolved(t, office(t), "/remind me "+text, pending.Sight{}); !got.IsRefused {
			t.Errorf("%q is accepted: %s", text, got.Does)
		}
	}
}

func TestArrivalsDoNotChangeTheTarget(t *testing.T) {
	own := textMessage("go", "ada", "newer", 7)
	fromHere := own
	fromHere.Mine = true
	for name, c := range map[string]struct {
		arrival     client.Message
		typed, want string
	}{
		"another user's message": {textMessage("go", "bob", "ada: no", 7), "/reply yes", "/reply #3 yes"},
		"for a pin":              {textMessage("go", "bob", "no", 7), "/pin", "/pin #6"},
		"this client's message":  {fromHere, "/delete", "/delete #7"},
		"another device's":       {own, "/delete", "asks: /delete #7"},
		"a deletion":             {changeRecord("ada", comms.DeletionOf(5), 7), "/delete", "refused"},
		"of the question":        {changeRecord("bob", comms.DeletionOf(3), 7), "/reply yes", "refused: " + state.TargetIsGone},
		"of its mention":         {changeRecord("bob", comms.ChangeOf(3, "tea?"), 7), "/reply yes", "refused: " + state.TargetIsGone},
		"of the newest message":  {changeRecord("bob", comms.DeletionOf(6), 7), "/share #go see", "refused"},
		"of another user's":      {changeRecord("bob", comms.DeletionOf(6), 7), "/react 1", "refused"},
		"of a numbered message":  {changeRecord("bob", comms.DeletionOf(6), 7), "/reply #6 yes", "refused"},
		"of a bare number's":     {changeRecord("bob", comms.DeletionOf(6), 7), "/reply 6 yes", "refused"},
		"unrelated to a reply":   {changeRecord("bob", comms.DeletionOf(6), 7), "/reply yes", "/reply #3 yes"},
		"unrelated to an edit":   {changeRecord("bob", comms.DeletionOf(6), 7), "/edit new", "/edit #5 new"},
	} {
		sight := pending.Sight{OnScreen: []uint64{3, 4, 5, 6, 7}, Newest: 6, Previous: wrote("ada5")}
		if c.arrival.Mine {
			sight.Previous = wrote(c.arrival.ID)
		}
		if got := outcome(resolved(t, office(t).Apply(c.arrival), c.typed, sight)); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestNoCommandMovesFromADeletedSelectionToAnotherMessage(t *testing.T) {
	before, sight := office(t), pending.Sight{OnScreen: []uint64{3, 4, 5, 6}, Selected: 4, Newest: 6}
	after := before.Apply(changeRecord("ada", comms.DeletionOf(4), 7))
	for _, c := range syntax.Commands() {
		typed := "/" + c.Name
		if got := resolved(t, after, typed, sight); resolved(t, before, typed, sight).Seq == 4 && !got.IsRefused {
			t.Errorf("%s is %s, want a refusal", typed, outcome(got))
		}
	}
}

func TestFinderRanksAPersonBeforeWhatContainsTheName(t *testing.T) {
	const group = "group~k3f9q2x7"
	s := office(t).Apply(client.Joined{Room: group}).WithMembers(group, []string{"ada", "awong", "ps42"})
	s = s.Apply(client.Joined{Room: "bob-fans"}).WithRooms([]comms.Room{{Name: "bob"}, {Name: "golf"}})
	for query, want := range map[string]struct{ first, unseen string }{
		"Alex Wong": {"ada+awong", "ada+awong"},
		"bob":       {"ada+bob", "ada+bob"},
		"#bob":      {"bob", "bob"},
		"go":        {"go", "go"},
		"gol":       {"golf", "golf"},
		"pri":       {"ada+ps42", "ada+ps42"},
		"Sam Lee":   {"ada+s1", ""},
		"glf":       {"golf", ""},
	} {
		s.Palette.Query = lineedit.NewInput(query)
		if got := RoomOf(s, Choices(s)[0]); got != want.first {
			t.Errorf("%q lists %s first, want %s", query, got, want.first)
		}
		if got, _, _ := Find(s, query, func(string) bool { return true }); got != want.unseen {
			t.Errorf("%q opens %q unseen, want %q", query, got, want.unseen)
		}
	}
}

// A line that Enter runs must mean the same when it is resolved again, as after a resend.
func FuzzResolve(f *testing.F) {
	for _, typed := range []string{`/dm "alex wong",bob hi`, "/edit 4 x", " /ban sam 1h", "@Alex Wong: hi", "/invite a, b", "/topic #x"} {
		f.Add(typed)
	}
	f.Add("/remind me on mon to call Bob at 3pm")
	f.Add("/invite bob to #go")
	s, sight := office(f), pending.Sight{OnScreen: []uint64{3, 4, 5, 6}}
	f.Fuzz(func(t *testing.T, typed string) {
		intent := resolved(t, s, typed, sight)
		if intent.Waits() || intent.IsRefused {
			return
		}
		if again := resolved(t, s, intent.Line, sight); again.Seq != intent.Seq || again.Waits() {
			t.Errorf("%q is %s, and that is %s", typed, outcome(intent), outcome(again))
		}
	})
}

func TestFinderSelectsNoneOfTwoNamesakes(t *testing.T) {
	s := OpenPalette(office(t))
	s.Palette.Query = lineedit.NewInput("sam lee")
	for i, want := range []string{"", "s1", "s2"} {
		if s = Choose(s, min(i, 1)); s.Palette.Chosen.Name != want {
			t.Errorf("after %d steps, %q is selected, want %q", i, s.Palette.Chosen.Name, want)
		}
	}
}

func TestLineThatPanicsIsRefused(t *testing.T) {
	got := Resolver{}.Resolve("/dm bob panic-in-resolve", pending.Sight{})
	if !got.IsRefused || got.Opens != "bob" {
		t.Errorf("got %+v, want a refusal that fails the destination bob", got)
	}
}

func TestInviteAsksIfAPrivateRoomHasAPublicNamesake(t *testing.T) {
	const private = "design~zmgt6rr9"
	const line = "/invite @bob #" + private
	s := office(t).Open(private).Apply(client.Joined{Room: private}).Open("go")
	resolve := func(typed string) pending.Intent { return Resolver{State: s}.Resolve(typed, pending.Sight{}) }
	if got := resolve("/invite @bob #design"); got.Lookup != pending.LookUpRoom.Of("design") {
		t.Errorf("got %+v, want a lookup of the public room", got)
	}
	const adds = line + " | Add bob to the private room #design"
	for hasRoom, want := range map[bool]string{false: adds, true: "asks: " + line} {
		s.Lookups = map[pending.Lookup]state.LookupResult{pending.LookUpRoom.Of("design"): {HasRoom: hasRoom}}
		if got := outcome(resolve("/invite @bob #design")); got != want {
			t.Errorf("a public namesake exists: %t\n got %s\nwant %s", hasRoom, got, want)
		}
		if got := outcome(resolve(line)); got != adds {
			t.Errorf("the full name: got %s, want %s", got, adds)
		}
	}
}

func TestUnknownNumberRequiresASelection(t *testing.T) {
	if got := resolved(t, office(t), "/edit #? new", pending.Sight{}); !got.IsRefused {
		t.Errorf("got %+v, want a refusal", got)
	}
}

func TestCommandWaitsForTheMessageThatIsBeingSent(t *testing.T) {
	s := office(t)
	s = s.Queue(client.Pending{Room: s.Active, ID: "x.1", Content: "typo"})
	for _, typed := range []string{"/edit new", "/delete", "/pin", "/later"} {
		resolver := Resolver{State: s, Zone: time.UTC}
		intent := resolver.Resolve(typed, pending.Sight{Previous: wrote("x.1")})
		if !intent.Lookup.IsForMessage() || intent.Lookup.Name != "x.1" || !strings.Contains(intent.Does, "typo") {
			t.Errorf("%s: got %+v, want a wait for the message", typed, intent)
		}
		resolver.State = s.FailQueued(s.Active, "unconfirmed")
		if got := resolver.Continue(intent, pending.Option{Line: intent.Line}); !got.IsRefused {
			t.Errorf("%s: got %+v after the message has failed, want a refusal", typed, got)
		}
	}
}

func TestQuestionAboutAnUnsentMessageKeepsItsTarget(t *testing.T) {
	s := office(t).QueueNew(client.Pending{Room: "go", ID: "first", Content: "typo"})
	question := Resolver{State: s, Zone: time.UTC}.Resolve("/edit new", pending.Sight{})
	if question.Options == nil || !strings.Contains(question.Does, "typo") {
		t.Fatalf("got %+v, want a question about the unsent message", question)
	}
	s = s.QueueNew(client.Pending{Room: "go", ID: "second", Content: "later"})
	got := Resolver{State: s, Zone: time.UTC}.Continue(question, question.Options[0])
	if want := (pending.Revision{ID: "first", Text: "new"}); got.Revises != want {
		t.Errorf("got %+v, want the revision %+v", got, want)
	}
}

func TestOwnDeletionDoesNotRefuseTheNextCommand(t *testing.T) {
	s := office(t).Apply(changeRecord("ada", comms.DeletionOf(5), 7))
	s.Current().DeletedHere = comms.Spans{{5, 5}}
	sight := pending.Sight{OnScreen: []uint64{3, 4, 5, 6}, Newest: 6}
	if got := outcome(resolved(t, s, "/edit new", sight)); got != "asks: /edit #4 new" {
		t.Errorf("got %s, want a question about #4", got)
	}
}

package command

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/poll"
)

const lunchPoll = "📊 Poll: Lunch?\n1️⃣ Pizza\n2️⃣ Sushi"

func TestPollPostsReadableText(t *testing.T) {
	for typed, want := range map[string]string{
		"/poll Lunch? | Pizza | Sushi |":          lunchPoll,
		"/poll Lunch? | Pizza | Sushi `hot`":      lunchPoll + " `hot`",
		"/poll Lunch?\nPizza\n\nSushi | rice":     lunchPoll + " | rice",
		"/poll Lunch?|Pizza|Sushi":                lunchPoll,
		"/poll Lunch?| Pizza| Sushi|":             lunchPoll,
		"/poll Lunch? | Pizza|Sushi":              "",
		"/poll Which?|www.a.org/?q=a|b":           "",
		"/poll Which?|[a|b](https://a.org)|c":     "",
		"/poll Which? | `ls | wc` | ls":           "",
		"/poll Which?|``a`|b``|c":                 "",
		"/poll Which? | ```c | d``` | e":          "",
		"/poll Key? | Ctrl+` | Alt+` | F12":       "",
		"/poll Which? | https://a.org/?q=a|b | c": "",
		"/poll Which? | a || b | c":               "",
		`/poll Which? | a \| b | c`:               "",
		"/poll Which?|https://a.org/?q=a|b|c":     "",
		"/poll Which? | [a | b](https://a.org)":   "",
		"/poll Is |x| positive? | yes | no":       "",
		"/poll Separator? | , | | | ;":            "",
		"/poll Lunch? | Pizza | Pizza":            "",
		"/poll Lunch? | Pizza":                    "",
		"/poll | Pizza | Sushi | Soup":            "",
	} {
		p := &postRecorder{factRecorder: factRecorder{st: stateInRoom("go")}}
		if ok := Run(p, typed); p.posted.Content != want || ok != (want != "") {
			t.Errorf("%q: got %q, %t, want %q", typed, p.posted.Content, ok, want)
		}
	}
}

func TestVoteGoesToThePollThatTheUserSaw(t *testing.T) {
	s := stateInRoom("go").Apply(textMessage("go", "bob", lunchPoll, 1)).Apply(textMessage("go", "bob", "hungry", 2))
	s = s.Apply(textMessage("go", "bob", lunchPoll, 3)) // arrives while the user types
	for typed, want := range map[string]string{
		"/vote 2": "m.1+2⃣", "/vote #3 1": "m.3+1⃣", "/vote #2 1": "", "/vote 3": "", "/vote 0": "", "/vote": "",
	} {
		p := &factRecorder{st: s}
		Run(p, resolved(t, s, typed, pending.Sight{Newest: 2}).Line)
		if p.fact.Key != want {
			t.Errorf("%q: got %q (%s), want %q", typed, p.fact.Key, p.said, want)
		}
	}
	scrolled := s.Update("go", func(r *state.Room) { r.Scroll = 1 })
	if got := resolved(t, scrolled, "/vote 1", pending.Sight{Newest: 3}); !got.IsRefused {
		t.Errorf("with the newest poll below the screen, got %q, want a refusal", got.Line)
	}
	s = s.Apply(changeRecord("bob", comms.DeletionOf(3), 4))
	if got := resolved(t, s, "/vote 1", pending.Sight{Newest: 3}); !got.IsRefused {
		t.Errorf("after the poll's deletion, got %q, want a refusal", got.Line)
	}
}

func TestPollNamesTheFirstVoters(t *testing.T) {
	s := stateInRoom("go").Apply(textMessage("go", "bob", lunchPoll, 1))
	for i := range uint64(40) {
		s = s.Apply(reactionRecord(fmt.Sprint("u", i), comms.Reaction{Seq: 1, Emoji: poll.Emoji(1)}, i+2))
	}
	const want = "u0, u1, u2, u3, u4 and 35 more"
	if _, got, _ := parseVote(s, "2"); got.Names != want {
		t.Errorf("got %q, want %q", got.Names, want)
	}
}

func TestCallPostsANewLinkEachTime(t *testing.T) {
	p := &postRecorder{factRecorder: factRecorder{st: stateInRoom("go")}}
	if Run(p, "/call") {
		t.Error("/call succeeded without a template")
	}
	p.st.Server.CallURL = "https://meet.example.org/{id}"
	if Run(p, "/call bob") {
		t.Error("/call bob invited the whole room")
	}
	Run(p, "/call")
	first := p.posted.Content
	Run(p, "/call")
	if first == p.posted.Content || !regexp.MustCompile(`\.org/[a-z2-7]{26,}$`).MatchString(first) {
		t.Errorf("got %q and %q, want two random links", first, p.posted.Content)
	}
}

func TestOnlyLinksOfTheOperatorsServiceAreCalls(t *testing.T) {
	const template = "https://meet.example.org/px-{id}?lang=en"
	p := &postRecorder{factRecorder: factRecorder{st: stateInRoom("go")}}
	p.st.Server.CallURL = template
	Run(p, "/call")
	posted := p.posted.Content
	for text, isCall := range map[string]bool{
		posted:                   true,
		posted + " now":          false,
		posted + "\n":            false,
		posted[len(callPrefix):]: false,
		callPrefix + "https://meet-example.org/px-a?lang=en":            false,
		callPrefix + "https://meet.example.org.other.test/px-a?lang=en": false,
		callPrefix + "https://meet.example.org/px-a/../out?lang=en":     false,
	} {
		if got := CallLink(template, text); (got != "") != isCall || !strings.HasSuffix(text, got) {
			t.Errorf("%q: got %q, want a call: %t", text, got, isCall)
		}
	}
	if got := CallLink("", callPrefix); got != "" {
		t.Errorf("without a template, got %q", got)
	}
}

func TestVotingWarningNamesWhoCannotVote(t *testing.T) {
	for _, c := range []struct {
		posters, reactions string
		isPrivateServer    bool
		want               string
	}{
		{comms.SpeakAll, "", false, ""},
		{comms.SpeakMembers, "", true, "only owners and exempt users can vote here"},
		{comms.SpeakMembers, "yes", true, ""},
		{comms.SpeakKnown, "", true, "new users cannot vote here"},
		{comms.SpeakNames, "", false, "guests cannot vote here"},
		{comms.SpeakNames, "", true, ""},
	} {
		facts := []comms.Fact{{Key: comms.FactGuests, Value: c.posters}, {Key: comms.FactReactions, Value: c.reactions}}
		if got := votingWarning(facts, c.isPrivateServer); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

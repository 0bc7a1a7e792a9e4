package state

import (
	"context"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/people"
	"positivity-exchange/comms"
)

// fixedDirectory implements people.Directory.
type fixedDirectory []comms.Profile

func (d fixedDirectory) People(context.Context, comms.ListPeople) (comms.PeopleList, error) {
	return comms.PeopleList{People: d}, nil
}

// withProfiles returns the state of ada, whose client has loaded display names, by username.
func withProfiles(t *testing.T, names map[string]string) State {
	s := State{User: "ada", Profiles: &people.Cache{}}.Apply(client.Joined{Room: "go"}).Open("go")
	var directory fixedDirectory
	for user, name := range names {
		directory = append(directory, comms.Profile{User: user, Name: name})
	}
	found, err := s.Profiles.Search(t.Context(), directory, "")
	if err != nil {
		t.Fatal(err)
	}
	s.Found = Names{}.With(found.Users...)
	return s
}

// withColleagues returns the state of ada, whose client has found some users in the directory.
func withColleagues(t *testing.T) State {
	return withProfiles(t, map[string]string{
		"jg": "José García", "lopez": "Ana Ruiz", "m1": "Maria Lopez", "m2": "Maria Lopez", "ming": "李明",
	})
}

func TestUsersAreMatchedByUsernameFirst(t *testing.T) {
	s := withColleagues(t)
	for text, want := range map[string]string{"@JOSE": "jg", "lop": "lopez m1 m2", "明": "ming", "ada": "", "": "jg lopez m1 m2 ming"} {
		if got := strings.Join(s.MatchUsers(s.KnownUsers(), text), " "); got != want {
			t.Errorf("%q matches %q, want %q", text, got, want)
		}
	}
}

func TestAuthorFilterAcceptsAnUnambiguousName(t *testing.T) {
	s := withColleagues(t)
	for query, want := range map[string]string{
		"lunch from:jose":      "lunch from:jg",
		"From:García jo":       "From:jg jo",
		"from:李":               "from:ming",
		"a from:ME":            "a from:ada",
		"from:@me":             "from:@me",
		`from:"josé garcía" a`: "from:jg a",
		`from:“Jose Garcia`:    "from:jg",
		"from:lopez":           "from:lopez",
		"from:maria":           "from:maria",
		"from:jo":              "from:jo",
		"from:@jose":           "from:@jose",
		"jose from:":           "jose from:",
	} {
		if got, _ := s.ResolveAuthor(query); got != want {
			t.Errorf("ResolveAuthor(%q) = %q, want %q", query, got, want)
		}
	}
}

func TestRoomWithAnOwnerCannotImitateAGroup(t *testing.T) {
	const group, owned = "group~aaaaaaaa", "group~bbbbbbbb"
	s := State{User: "ada"}.Apply(client.Joined{Room: group}).Apply(client.Joined{Room: owned})
	s = s.WithMembers(group, []string{"ada", "bob", "cy"}).WithMembers(owned, nil)
	if got := s.DisplayName(group) + " " + s.DisplayName(owned); got != "bob, cy ["+owned+"]" {
		t.Errorf("the rooms are displayed as %q", got)
	}
	if got := s.GroupOf([]string{"ada", "bob", "cy"}); got != group || s.IsDirect(owned) || s.Rooms[1].Name != group {
		t.Errorf("the group is %q, and the list ends with %q", got, s.Rooms[1].Name)
	}
}

func TestTypingIndicatorEndsAndOmitsIgnoredUsers(t *testing.T) {
	const room = "group~aaaaaaaa"
	s := State{User: "ada", Now: time.Now()}.Apply(client.Joined{Room: room}).WithFact(comms.Fact{Key: "ignore.eve", Value: "yes"})
	for i, user := range []string{"cy", "bob", "ada", "eve"} {
		s = s.WithTypist(Typist{room, user, s.Now.Add(time.Duration(i+1) * time.Second)})
	}
	for _, want := range []string{"bob, cy are typing…", "bob is typing…", ""} {
		if got := s.Subtitle(s.Room(room)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		s.Now = s.Now.Add(time.Second)
	}
}

func TestGroupOmitsOnlyTheRolesWithWhichItWasCreated(t *testing.T) {
	const room = "group~aaaaaaaa"
	members := []string{"ada", "bob", "cy"}
	for name, c := range map[string]struct {
		members      []string
		author, role string
		displayed    bool
	}{
		"a first member":          {members, "bob", comms.RoleMember, false},
		"added with the secret":   {members, comms.OperatorUser, comms.RoleMember, true},
		"a removed member":        {members, comms.OperatorUser, "", true},
		"in a room with an owner": {nil, "bob", comms.RoleMember, true},
	} {
		m := textMessage(room, c.author, "changed a role", 1)
		m.Fields = comms.Fact{Key: comms.FactRole + "cy", Value: c.role}.Fields()
		s := State{User: "ada"}.Apply(client.Joined{Room: room}).WithMembers(room, c.members).Apply(m)
		if _, got := s.Displayed(s.Room(room), 0); got != c.displayed {
			t.Errorf("%s: displayed is %v, want %v", name, got, c.displayed)
		}
	}
}

func TestNamesIncludeTheUsernameIfTheyCouldBeConfused(t *testing.T) {
	s := withProfiles(t, map[string]string{
		"ps": "Priya Sharma", "l1": "Lena Meyer", "l2": "Lena Park", "mia-wong": "", "eve": "Mia Wong", "ada": "Ada",
		"j1": "Jo Li", "j2": "J\u043e Ll", "b": "[board]", "owner": "Olga",
	})
	for user, want := range map[string]string{
		"ps": "Priya Sharma/Priya", "l1": "Lena Meyer/Lena Meyer", "mia-wong": "mia-wong/mia-wong", "ada": "Ada/Ada",
		"eve": "eve (Mia Wong)/eve", "j1": "j1 (Jo Li)/j1", "b": "b ([board])/b",
	} {
		if got := s.Profiles.Name(user) + "/" + s.Profiles.ShortName(user); got != want {
			t.Errorf("%s is displayed as %q, want %q", user, got, want)
		}
	}
	change := Line{Record: comms.Record{Seq: 1, User: "ps", Taken: true, Content: "removed the owner role from owner"}}
	change.Fields = comms.Fact{Key: comms.FactRole + "owner"}.Fields()
	if got, want := s.AuthorName(change)+" "+s.DescribeChange(change), "ps? removed the owner role from Olga"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	const group = "group~aaaaaaaa"
	s = s.Apply(client.Joined{Room: group}).WithMembers(group, []string{"ada", "owner", "ps"})
	s = s.WithTypist(Typist{group, "ps", s.Now.Add(time.Second)})
	got := strings.Join([]string{s.DisplayName(group), s.ShortTitle(group), s.Subtitle(s.Room(group)), s.ReopenCommand("ada+ps")}, "/")
	if want := "Olga, Priya Sharma/Olga, Priya/Priya Sharma is typing…//dm ps"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

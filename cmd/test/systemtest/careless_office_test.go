package systemtest

import (
	"context"
	"crypto/ed25519"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/query"
	"positivity-exchange/cmd/internal/ops/admin"
	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/roles"
	"positivity-exchange/membership"
)

// A place is a room as a user would describe it: "#tea" is public, "[board]" is private, and "@bob,ps42" is the
// conversation with these users.
type place string

// nowhere is the place of text that must not be stored.
const nowhere place = ""

func conversationWith(users ...string) place {
	return place("@" + strings.Join(slices.Sorted(slices.Values(users)), ","))
}

// confusableNames returns the display names of the colleagues, by username.
func confusableNames() map[string]string {
	return map[string]string{
		"alex": "Alex Meyer", "awong": "Alex Wong", "bob": "Bob Stone", "bobby": "Bob Stone",
		"pn7": "Priya Nair", "ps42": "Priya Sharma",
	}
}

// office is a private server with the careless user's account, her colleagues and their rooms. She is in #general, #tea,
// #team and a group with bob and ps42.
type office struct {
	t        *testing.T
	key      ed25519.PrivateKey         // of the user's account
	sessions map[string]*client.Session // by username. The user's own session displays nothing.
	rooms    map[place]string           // the names of the rooms that are known so far
}

func newOffice(t *testing.T, router string, secret membership.Secret, dial dialFunc) *office {
	o := &office{t: t, key: newKey(t), sessions: map[string]*client.Session{}, rooms: map[place]string{}}
	o.register(client.Options{Routers: []string{router}, Dial: dial, User: randomUserName, Key: o.key})
	for user, name := range confusableNames() {
		s := o.register(client.Options{Routers: []string{router}, Dial: dial, User: user, Key: newKey(t)})
		o.must(s.ChangeName(t.Context(), comms.ChangeName{User: user, Do: comms.SetDisplayName, Value: name}))
		o.rooms[conversationWith(user)] = comms.Conversation(randomUserName, user)
	}
	o.makePrivate(router, admin.Options{Secret: secret, Dial: dial, Timeout: time.Minute, Warnings: io.Discard})

	o.rooms["#general"] = "general"
	o.createRooms("tea", "team")
	o.addUser("general", "tea", "team")
	for _, user := range slices.Sorted(maps.Keys(confusableNames())) {
		o.post(user, "#general", "good morning")
	}
	name, err := o.sessions["bob"].CreateGroup(t.Context(), []string{randomUserName, "ps42"})
	o.must(err)
	o.rooms["@bob,ps42"] = name
	o.post("bob", "@bob,ps42", "coffee?")
	return o
}

func (o *office) register(opts client.Options) (s *client.Session) {
	opts.Claim, opts.EventBuffer = true, -1
	o.await("the account "+opts.User, func() bool {
		var err error
		s, err = client.Connect(o.t.Context(), opts)
		if err == nil && !s.Own() {
			s.Close()
			return false
		}
		return err == nil
	})
	o.t.Cleanup(func() { s.Close() })
	o.sessions[opts.User] = s
	return s
}

// makePrivate lets users search the directory.
func (o *office) makePrivate(router string, opts admin.Options) {
	operator := admin.NewClient(opts)
	login := operator.SessionOptions()
	login.Routers = []string{router}
	s, err := client.Connect(o.t.Context(), login)
	o.must(err)
	defer s.Close()
	change := comms.ChangeName{User: comms.OperatorUser, Do: comms.SetAccess, Value: "private"}
	o.must(operator.Change(o.t.Context(), s, change))
	o.await("the router to list accounts", func() bool {
		_, err := o.sessions["bob"].People(o.t.Context(), comms.ListPeople{})
		return err == nil
	})
}

// createRooms creates public rooms that bob owns.
func (o *office) createRooms(names ...string) {
	for _, name := range names {
		o.must(o.sessions["bob"].Create(o.t.Context(), name, ""))
		o.rooms[place("#"+name)] = name
		o.post("bob", place("#"+name), "welcome")
		time.Sleep(time.Millisecond) // On a simulated clock, search results would otherwise tie.
	}
}

// createPrivateRoom creates a private room that bob owns, and invites the user.
func (o *office) createPrivateRoom(title string) {
	name := comms.NewPrivateRoom(title)
	o.must(o.sessions["bob"].Create(o.t.Context(), name, ""))
	o.post("bob", o.placeOf(name), "welcome")
	o.addUser(name)
}

// addUser adds rooms to the user's room list.
func (o *office) addUser(names ...string) {
	_, err := query.PersonalFacts(o.t.Context(), o.sessions[randomUserName])
	o.must(err)
	for _, name := range names {
		postAll(o.t, o.sessions["bob"], name)
		o.must(o.sessions["bob"].Invite(o.t.Context(), randomUserName, name))
	}
}

// ban bans the user from one of bob's rooms.
func (o *office) ban(where place) {
	fact := comms.Fact{Key: comms.FactRole + randomUserName, Value: comms.RoleBanned}
	o.must(o.sessions["bob"].SetFact(o.t.Context(), o.rooms[where], fact))
}

// post has a colleague post, and returns the number of the last message.
func (o *office) post(user string, where place, texts ...string) uint64 {
	o.t.Helper()
	return postAll(o.t, o.sessions[user], o.rooms[where], texts...)
}

// placeOf returns the place that a room is, and remembers the room's name.
func (o *office) placeOf(room string) place {
	for known, name := range o.rooms {
		if name == room {
			return known
		}
	}
	where := place("#" + room)
	if group.HasName(room) {
		facts, err := o.sessions[randomUserName].Facts(o.t.Context(), room)
		o.must(err)
		isUser := func(user string) bool { return user == randomUserName }
		where = conversationWith(slices.DeleteFunc(group.Members(room, roles.In(facts)), isUser)...)
	} else if people := comms.RoomPeople(room); people != nil {
		where = conversationWith(comms.RoomTitle(room, randomUserName))
	} else if comms.IsPrivate(room) {
		where = place("[" + comms.RoomTitle(room, randomUserName) + "]")
	}
	if other := o.rooms[where]; other != "" {
		o.t.Fatalf("%s exists twice: as %s and as %s", where, other, room)
	}
	o.rooms[where] = room
	return where
}

// storedText is a message or a topic by the user.
type storedText struct {
	where   place
	seq     uint64
	text    string
	replyTo uint64
	isTopic bool
}

// stored returns everything that the user has written in any room, as it is now.
func (o *office) stored() (all []storedText) {
	ctx, user, bob := o.t.Context(), o.sessions[randomUserName], o.sessions["bob"]
	facts, err := user.Facts(ctx, comms.PersonalRoom(randomUserName))
	o.must(err)
	for _, fact := range facts {
		if room := fact.PrivateRoom(); room != "" {
			o.placeOf(room)
		}
	}
	public, err := bob.Rooms(ctx, comms.ListRooms{})
	o.must(err)
	for _, room := range public.Rooms {
		o.placeOf(room.Name)
	}
	for where, room := range o.rooms {
		records := o.history(ctx, bob, room) // The user may be banned from bob's rooms.
		if records == nil {
			records = o.history(ctx, user, room)
		}
		for _, r := range records {
			if _, isFact := r.Fields.Fact(); r.User == randomUserName && !isFact && r.Content != comms.DeletedWords {
				to, text, _ := r.Answer()
				all = append(all, storedText{where, r.Seq, text, to.Seq, r.Kind == comms.KindTopic})
			}
		}
	}
	return all
}

// history returns nil if the room does not exist, or is closed to the reader.
func (o *office) history(ctx context.Context, reader *client.Session, room string) (all []comms.Record) {
	for from := uint64(1); ; from = all[len(all)-1].Seq + 1 {
		page, err := reader.History(ctx, comms.History{Room: room, From: from, Limit: comms.MaxPage})
		if errors.Is(err, client.ErrNoRoom) || errors.Is(err, client.ErrNotAllowed) {
			return nil
		}
		o.must(err)
		all = append(all, page.Records...)
		if !page.More {
			return all
		}
	}
}

// await is like testwait.Until, which does not work in a synctest bubble.
func (o *office) await(what string, done func() bool) {
	o.t.Helper()
	for end := time.Now().Add(time.Minute); !done(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			o.t.Fatal("waited in vain for ", what)
		}
	}
}

func (o *office) must(err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatal(err)
	}
}

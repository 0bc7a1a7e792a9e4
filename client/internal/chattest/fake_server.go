package chattest

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
)

// BlockedUser is the only name that the directory of a Server omits.
const BlockedUser = "blocked-user"

// Server is a fake cluster for tests: one listener that acts as both the router and the only shard.
type Server struct {
	ln    net.Listener
	Own   bool                                            // the cluster runs in the client's process
	Dial  func(context.Context, string) (net.Conn, error) // connects to the server; nil: use TCP
	conns sync.WaitGroup
	Kill  func() // stops the server and closes its connections

	// Override, if set before a client connects, replaces the response to each command for which it returns an event.
	Override func(comms.Command) comms.Event

	Mu            sync.Mutex
	Name          string            // cluster name sent in the Welcome event
	Rooms         []string          // the rooms that exist
	Heads         map[string]uint64 // newest sequence number by room
	Listed        []comms.Room      // further rooms that ListRooms returns
	Past          uint64            // number of records in each room's history
	Asked         []comms.History   // the history requests that were answered
	Damage        string            // if set, the error for history requests
	Away          string            // a room that cannot be joined for now
	rejectedNames map[string]bool   // names that are rejected
	Owners        map[string]string // account keys by name; nil: accounts are disabled
	Code          string            // device code that adds a key
	Mute          bool              // registrations succeed but get no response
	Full          bool              // messages are silently not stored
	SearchTime    time.Duration     // how long each page of a search takes
	IgnoresAlso   bool              // a search covers only one room, as if each had its own shard
	Searches      int               // number of search requests
	Pages         int               // number of history requests received before a personal room was joined
	Open          []*comms.Conn     // all connections, including closed ones
	Shard         *comms.Conn       // the connection on which a room was last joined
	Heard         []comms.SetTopic
	Said          []comms.SendMessage
	stored        map[string]comms.Event // stored messages and topics, by ID
	Facts         []comms.SetFact        // the settings (facts) that clients have set, except their room lists
	Settings      []comms.Fact           // further settings (facts) of every room
	Known         []comms.Fact           // account settings (facts) that the personal room returns at login
}

// Serve starts a server with the given rooms on a free loopback port. It stops when the test ends.
func Serve(t *testing.T, rooms ...string) *Server {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return serveOn(t, ln, rooms...)
}

// ServeInBubble is Serve for a testing/synctest bubble, which has a fake clock. Use it if the client's timeouts
// matter, because a busy machine may exceed them.
func ServeInBubble(t *testing.T, rooms ...string) *Server {
	p := pipeListener{number: pipeListenerCount.Add(1), conns: make(chan net.Conn), closed: make(chan struct{})}
	f := serveOn(t, p, rooms...)
	f.Dial = p.dial
	return f
}

// serveOn starts a server on a listener.
func serveOn(t *testing.T, ln net.Listener, rooms ...string) *Server {
	f := &Server{ln: ln, Rooms: rooms, Heads: map[string]uint64{}, stored: map[string]comms.Event{}}
	ctx, cancel := context.WithCancel(context.Background())
	f.conns.Go(func() {
		for {
			nc, err := ln.Accept()
			if err != nil {
				return
			}
			conn := comms.NewServerConn(nc, time.Minute)
			f.Mu.Lock()
			f.Open = append(f.Open, conn)
			greets := f.Owners != nil
			f.Mu.Unlock()
			stop := context.AfterFunc(ctx, func() { conn.Close() })
			f.conns.Go(func() {
				defer stop()
				defer conn.Close()
				if greets {
					// Write in another goroutine. A pipe is unbuffered and the client writes before it reads, so
					// writing here would deadlock.
					f.conns.Go(func() {
						conn.WriteEvent(comms.LoginSuccessful{Session: "s"}) //nolint:errcheck // the next read reports the error
					})
				}
				for {
					c, err := conn.ReadCommand()
					if err != nil {
						return
					}
					if _, joins := c.(comms.JoinRoom); joins {
						f.Mu.Lock()
						f.Shard = conn
						f.Mu.Unlock()
					}
					// A pipe passes an empty write on as an empty read, after which the client reconnects.
					if events := f.respond(c); len(events) > 0 {
						conn.WriteEvent(events...) //nolint:errcheck // the next read reports the error
					}
					if _, quits := c.(comms.Quit); quits {
						return // close the connection after Quit, as a shard does; the client waits for that
					}
				}
			})
		}
	})
	f.Kill = sync.OnceFunc(func() {
		ln.Close()
		cancel()
		f.conns.Wait()
	})
	t.Cleanup(f.Kill)
	return f
}

// Refuse rejects further logins under a name, and closes all connections.
func (f *Server) Refuse(name string) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	f.rejectedNames = map[string]bool{name: true}
	for _, conn := range f.Open {
		conn.Close()
	}
}

// GiveNames enables accounts with the given keys, and sets the cluster's name.
func (f *Server) GiveNames(name string, owners map[string]string) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	f.Name, f.Owners = name, owners
}

// Addr returns the address to use as the router.
func (f *Server) Addr() string { return f.ln.Addr().String() }

func (f *Server) respond(c comms.Command) []comms.Event {
	if f.Override != nil {
		if e := f.Override(c); e != nil {
			return []comms.Event{e}
		}
	}
	switch c := c.(type) {
	case comms.Hello:
		f.Mu.Lock()
		defer f.Mu.Unlock()
		if f.rejectedNames[c.User] {
			return []comms.Event{comms.Error{Code: comms.CodeNameTaken, Message: "the name " + c.User + " belongs to somebody", Cluster: f.Name}}
		}
		owner, owned := f.Owners[c.User]
		if c.Claim && (!owned || c.Code != "" && c.Code == f.Code) {
			f.Owners[c.User], f.Code = c.Key, ""
		} else if owned && c.Key != owner && c.Ticket == "" {
			code := comms.CodeNameTaken
			if c.Code != "" {
				code = comms.CodeBadCode
			}
			return []comms.Event{comms.Error{Code: code, Message: "no: " + code, Cluster: f.Name}}
		}
		if c.Claim && f.Mute {
			return nil
		}
		return []comms.Event{comms.Welcome{
			Version: comms.Version, Session: "s", User: c.User, Name: "fake", Boot: "b", Ticket: "t", Cluster: f.Name,
			Names: f.Owners != nil, Own: c.Key != "" && f.Owners[c.User] == c.Key,
		}}
	case comms.Locate:
		return []comms.Event{comms.Located{Room: c.Room, Shard: "fake", Addr: f.Addr(), Epoch: 1}}
	case comms.ListRooms:
		f.Mu.Lock()
		defer f.Mu.Unlock()
		list := comms.RoomList{Tag: c.Tag, Rooms: slices.Clone(f.Listed)}
		for _, name := range f.Rooms {
			if strings.HasPrefix(name, c.Prefix) && !comms.IsPrivate(name) {
				list.Rooms = append(list.Rooms, comms.Room{Name: name})
			}
		}
		return []comms.Event{list}
	case comms.History:
		if f.Damage != "" {
			return []comms.Event{comms.Error{Code: f.Damage, Message: "it cannot be read", Room: c.Room, Tag: c.Tag}}
		}
		return []comms.Event{f.History(c)}
	case comms.ChangeName: // unregisters the name
		f.Mu.Lock()
		defer f.Mu.Unlock()
		delete(f.Owners, c.User)
		return []comms.Event{comms.Done{Tag: c.Tag}}
	case comms.ListPeople:
		list := comms.PeopleList{Tag: c.Tag}
		for _, user := range c.Users {
			if user != BlockedUser {
				list.People = append(list.People, comms.Profile{User: user})
			} else {
				list.Inactive = append(list.Inactive, user)
			}
		}
		return []comms.Event{list}
	case comms.ListUnread:
		return []comms.Event{f.unread(c)}
	case comms.SearchRoom:
		time.Sleep(f.SearchTime)
		return []comms.Event{f.search(c)}
	case comms.ListFacts:
		if comms.IsPersonal(c.Room) {
			return []comms.Event{comms.RoomFacts{Room: c.Room, Facts: f.Known, Tag: c.Tag}}
		}
		return []comms.Event{comms.RoomFacts{Room: c.Room, Facts: append([]comms.Fact{{Key: "role.ada", Value: comms.RoleOwner}}, f.Settings...), Tag: c.Tag}}
	case comms.SetFact:
		f.Mu.Lock()
		defer f.Mu.Unlock()
		isBackground := strings.HasPrefix(c.Key, comms.FactJoined) || c.Key == comms.FactThreadsSince
		if !isBackground {
			f.Facts = append(f.Facts, c)
		}
		return []comms.Event{comms.Done{Room: c.Room, Tag: c.Tag}}
	case comms.SetTopic:
		f.Mu.Lock()
		defer f.Mu.Unlock()
		if again := f.stored[c.ID]; again != nil {
			return []comms.Event{again}
		}
		f.Heard = append(f.Heard, c)
		if c.Topic == "refuse me once" && len(f.Heard) == 1 {
			return []comms.Event{comms.Error{Code: comms.CodeTooLong, Message: "not this one", Room: c.Room, ID: c.ID}}
		}
		f.Heads[c.Room]++
		f.stored[c.ID] = comms.TopicChanged{Room: c.Room, Topic: c.Topic, ID: c.ID, User: "ada", Seq: f.Heads[c.Room], Epoch: 1}
		return []comms.Event{f.stored[c.ID]}
	case comms.SendMessage:
		f.Mu.Lock()
		defer f.Mu.Unlock()
		if f.Full {
			return nil
		}
		if again := f.stored[c.ID]; again != nil {
			return []comms.Event{again}
		}
		f.Said = append(f.Said, c)
		f.Heads[c.Room]++
		f.stored[c.ID] = comms.UserMessage{Room: c.Room, Content: c.Content, ID: c.ID, User: "ada", Seq: f.Heads[c.Room], Epoch: 1}
		return []comms.Event{f.stored[c.ID]}
	case comms.LeaveRoom:
		f.Mu.Lock()
		defer f.Mu.Unlock()
		return []comms.Event{comms.RoomLeft{Room: c.Room}}
	case comms.CreateRoom:
		f.Mu.Lock()
		defer f.Mu.Unlock()
		if slices.Contains(f.Rooms, c.Room) {
			return []comms.Event{comms.Error{Code: comms.CodeRoomExists, Message: "there is one", Room: c.Room}}
		}
		f.Rooms = append(f.Rooms, c.Room)
		return []comms.Event{comms.RoomCreated{Room: c.Room, Description: c.Description, Epoch: 1}}
	case comms.JoinRoom:
		f.Mu.Lock()
		defer f.Mu.Unlock()
		if comms.IsPersonal(c.Room) {
			f.Pages = len(f.Asked)
		}
		if f.Away == c.Room {
			return []comms.Event{comms.Error{Code: comms.CodeStorage, Message: "the disk is full; try again", Room: c.Room}}
		}
		for _, name := range f.Rooms {
			if name == c.Room {
				return []comms.Event{comms.UserJoinedRoom{Room: name, Users: []string{"ada"}, Count: 1, Head: f.Past, Epoch: 1}}
			}
		}
		return []comms.Event{comms.Error{Code: comms.CodeNoRoom, Message: "no such room", Room: c.Room}}
	}
	return nil
}

// History responds as the storage does: with the records before a sequence number, or from one on.
func (f *Server) History(c comms.History) comms.HistoryPage {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	f.Asked = append(f.Asked, c)
	p := comms.HistoryPage{Room: c.Room, Tag: c.Tag, Head: f.Past}
	from, to := c.From, min(c.From+uint64(c.Limit)-1, f.Past)
	if c.From == 0 {
		to = min(c.Before-1, f.Past)
		from = to + 1 - min(to, uint64(c.Limit))
	}
	for seq := max(1, from); seq <= to; seq++ {
		p.Records = append(p.Records, pastMessage(c.Room, "bob", fmt.Sprintf("message %d", seq), seq).Record)
	}
	return p
}

// unread answers for the records of the history. One addresses the user if a highlight word is its number.
func (f *Server) unread(c comms.ListUnread) comms.UnreadList {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	list := comms.UnreadList{Room: c.Room, Tag: c.Tag}
	for _, q := range c.Rooms {
		found := comms.RoomUnread{Room: q.Room, To: f.Past, Head: f.Past, News: q.Ranges.Common(comms.Spans{{1, f.Past}})}
		for _, word := range c.Words {
			if seq, err := strconv.ParseUint(word, 10, 64); err == nil && found.News.Overlaps(seq, seq) {
				item := comms.UnreadItem{Seq: seq, Message: seq, Reason: comms.ReasonMention, User: "bob", Text: "message " + word}
				found.Items = append(found.Items, item)
			}
		}
		list.Rooms = append(list.Rooms, found)
	}
	return list
}

// search answers a search request. Unlike a shard, it applies the limit to each room separately.
func (f *Server) search(c comms.SearchRoom) comms.Event {
	f.Mu.Lock()
	f.Searches++
	rooms, ignoresAlso := slices.Clone(f.Rooms), f.IgnoresAlso
	f.Mu.Unlock()
	if !slices.Contains(rooms, c.Room) {
		return comms.Error{Code: comms.CodeNoRoom, Message: "no such room", Room: c.Room, Tag: c.Tag}
	}
	page := f.searchRoom(c)
	cursors, _ := c.Also.Split() // ReadCommand has validated the list.
	for _, cursor := range cursors {
		if !ignoresAlso && slices.Contains(rooms, cursor.Room) {
			c.Room, c.Before, c.Tag = cursor.Room, cursor.Before, ""
			page.Also = append(page.Also, f.searchRoom(c))
		}
	}
	return page
}

// searchRoom scans 100 records of one room.
func (f *Server) searchRoom(c comms.SearchRoom) comms.SearchPage {
	p := comms.SearchPage{Room: c.Room, Tag: c.Tag, From: 1}
	if c.Before == 0 {
		c.Before = f.Past + 1
	}
	h := f.History(comms.History{Room: c.Room, Before: c.Before, Limit: 100})
	for _, r := range slices.Backward(h.Records) {
		p.From, p.Time = r.Seq, r.Time
		if wordsearch.NewFilter(c.Text, c.Words).Matches(r) {
			p.Records = append(p.Records, r)
		}
		if len(p.Records) == c.Limit {
			break
		}
	}
	return p
}

// Session logs in as ada for the duration of a test.
func (f *Server) Session(t *testing.T) (context.Context, *client.Session) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	s, err := client.Connect(ctx, client.Options{Routers: []string{f.Addr()}, User: "ada", Dial: f.Dial})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return ctx, s
}

// Texts returns the texts of the posted messages.
func (f *Server) Texts() (texts []string) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	for _, m := range f.Said {
		texts = append(texts, m.Content)
	}
	return texts
}

// KeptMarks returns the read marks that were stored last.
func (f *Server) KeptMarks() (marks comms.Marks) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	for _, fact := range f.Facts {
		if !fact.Live {
			marks, _ = comms.ParseMarks(fact.Value) // invalid marks count as none
		}
	}
	return marks
}

// Told returns how often clients have sent read marks.
func (f *Server) Told() (times int) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	for _, fact := range f.Facts {
		if fact.Live {
			times++
		}
	}
	return times
}

// pastStart is when the history of every room begins.
var pastStart = time.Date(2026, 11, 23, 14, 2, 0, 0, time.Local)

// pastMessage returns a message of the history.
func pastMessage(room, user, text string, seq uint64) client.Message {
	return client.Message{Room: room, Record: comms.Record{Kind: comms.KindMessage, Seq: seq, User: user, ID: fmt.Sprint(seq), Time: pastStart.Add(time.Duration(seq) * 20 * time.Second).UnixMilli(), Content: text}}
}

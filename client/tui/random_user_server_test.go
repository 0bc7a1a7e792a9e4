package tui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/later"
)

// firstMessages is the number of messages with which each public room starts.
const firstMessages = 8

var colleagues = []comms.Profile{
	{User: "jg1", Name: "José García"}, {User: "dmitri", Name: "Dmitri Orlov"}, {User: "wei", Name: "Wei Teo"},
}

// target is a message.
type target struct {
	room string
	seq  uint64
}

// recordingServer is a chattest.Server that keeps the messages of any room, and notes which ones commands refer to.
type recordingServer struct {
	*chattest.Server
	mu      sync.Mutex
	records map[string][]comms.Record
	groups  map[string]string // rooms by their members
	targets []target
}

// newRecordingServer returns a server with two rooms, in which the threads and the user's messages alternate.
func newRecordingServer(t *testing.T) *recordingServer {
	s := &recordingServer{Server: chattest.ServeInBubble(t, "go", "tea")}
	s.records, s.groups, s.Override = map[string][]comms.Record{}, map[string]string{}, s.respond
	s.GiveNames("A", map[string]string{})
	for _, room := range []string{"go", "tea"} {
		for i, root := range [firstMessages]uint64{0, 0, 1, 2, 1, 2, 0, 0} {
			message := comms.SendMessage{Room: room, ID: fmt.Sprint(i), Content: "@ada hello", Answers: root}
			if root != 0 {
				message.Content = comms.Answer{User: s.records[room][root-1].User, Seq: root}.Content(message.Content)
			}
			s.store([]string{"wei", "dmitri", "ada"}[i%3], message)
		}
	}
	return s
}

func (s *recordingServer) store(user string, c comms.SendMessage) comms.UserMessage {
	m := comms.UserMessage{Room: c.Room, User: user, Content: c.Content, ID: c.ID, Epoch: 1, Own: true, Time: noon.UnixMilli()}
	m.Seq = uint64(len(s.records[c.Room]) + 1)
	if c.Answers != 0 {
		m.Fields = comms.Answer{Seq: c.Answers}.Fields()
		s.targets = append(s.targets, target{c.Room, c.Answers})
	}
	if c.InThread {
		m.Fields = m.Fields.WithInThread()
	}
	s.records[c.Room] = append(s.records[c.Room], m.Record())
	return m
}

// deliver stores a message by a colleague, and sends it to the client.
func (s *recordingServer) deliver(room, text string, root uint64) (target, error) {
	s.mu.Lock()
	message := comms.SendMessage{Room: room, ID: fmt.Sprint("wei.", len(s.records[room])), Content: text}
	if root != 0 {
		message.Content = comms.Answer{User: s.records[room][root-1].User, Seq: root}.Content(text)
		message.Answers, message.InThread = root, true
	}
	m := s.store("wei", message)
	s.mu.Unlock()
	s.Mu.Lock()
	shard := s.Shard
	s.Mu.Unlock()
	return target{room, m.Seq}, shard.WriteEvent(m)
}

// unread answers like a shard, except that the user follows no thread.
func (s *recordingServer) unread(c comms.ListUnread) comms.UnreadList {
	list, ada := comms.UnreadList{Room: c.Room, Tag: c.Tag}, attention.Reader{User: "ada"}
	for _, q := range c.Rooms {
		head := uint64(len(s.records[q.Room]))
		found := comms.RoomUnread{Room: q.Room, To: head, Head: head}
		for _, r := range s.records[q.Room] {
			if ada.IsNews(r) {
				found.News = found.News.Union(comms.Span{r.Seq, r.Seq})
			}
			item := attention.Item(r, ada.Reason(r, false))
			if to, _, _ := r.Answer(); r.Fields.InThread() {
				item.Root = to.Seq
			}
			if item.Reason != "" && q.Ranges.Overlaps(r.Seq, r.Seq) {
				found.Items = append(found.Items, item)
			}
		}
		list.Rooms = append(list.Rooms, found)
	}
	return list
}

func (s *recordingServer) respond(c comms.Command) comms.Event {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch c := c.(type) {
	case comms.JoinRoom:
		users := []string{"ada", "dmitri", "jg1", "wei"}
		head := uint64(len(s.records[c.Room]))
		return comms.UserJoinedRoom{Room: c.Room, Users: users, Count: len(users), Head: head, HeadEpoch: 1, Epoch: 1}
	case comms.History:
		page := comms.HistoryPage{Room: c.Room, Tag: c.Tag, Head: uint64(len(s.records[c.Room]))}
		page.Records = slices.DeleteFunc(slices.Clone(s.records[c.Room]), func(r comms.Record) bool {
			return r.Seq < c.From || c.Before != 0 && r.Seq >= c.Before
		})
		return page
	case comms.Status:
		return comms.StatusReport{Web: "https://px.test"}
	case comms.ListUnread:
		return s.unread(c)
	case comms.SendMessage:
		return s.store("ada", c)
	case comms.SetFact:
		s.noteTargets(c.Room, comms.Fact{Key: c.Key, Value: c.Value})
	case comms.ListPeople:
		if !c.Group {
			return comms.PeopleList{Tag: c.Tag, People: colleagues}
		}
	case comms.CreateRoom:
		s.groups[c.Members] = c.Room
	case comms.ListFacts:
		return s.membersOf(c)
	}
	return nil
}

// membersOf answers a request for the settings of a group. It returns nil for other rooms.
func (s *recordingServer) membersOf(c comms.ListFacts) comms.Event {
	if !group.HasName(c.Room) {
		return nil
	}
	answer := comms.RoomFacts{Room: c.Room, Tag: c.Tag}
	for members, room := range s.groups {
		for user := range strings.FieldsSeq(members) {
			if room == c.Room {
				answer.Facts = append(answer.Facts, comms.Fact{Key: comms.FactRole + user, Value: comms.RoleMember})
			}
		}
	}
	return answer
}

func (s *recordingServer) noteTargets(room string, fact comms.Fact) {
	if entry, is := later.Parse(fact.Key, fact.Value); is {
		s.targets = append(s.targets, target{entry.Room, entry.Seq})
	}
	seqs, _ := fact.Messages()
	reaction, _ := fact.Reaction()
	for _, seq := range append(seqs, reaction.Seq, fact.PinnedMessage()) {
		if seq != 0 {
			s.targets = append(s.targets, target{room, seq})
		}
	}
}

// takeTargets returns the messages that were changed or replied to since the last call.
func (s *recordingServer) takeTargets() (targets []target) {
	s.mu.Lock()
	defer s.mu.Unlock()
	targets, s.targets = s.targets, nil
	return targets
}

// placesOf returns the room and thread of each message that contains text.
func (s *recordingServer) placesOf(text string) (places []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for room, records := range s.records {
		for _, r := range records {
			if to, _, _ := r.Answer(); strings.Contains(r.Content, text) {
				places = append(places, fmt.Sprint(room, " thread ", to.Seq))
			}
		}
	}
	return places
}

// rootOf returns the message that m replies to, or else m's own number.
func (s *recordingServer) rootOf(m target) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	to, _, _ := s.records[m.room][m.seq-1].Answer()
	return cmp.Or(to.Seq, m.seq)
}

// rootsIn returns the messages of a room that are not replies.
func (s *recordingServer) rootsIn(room string) (roots []uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.records[room] {
		if _, _, isReply := r.Answer(); !isReply {
			roots = append(roots, r.Seq)
		}
	}
	return roots
}

// roomOf returns the direct conversation or the group of these members.
func (s *recordingServer) roomOf(members []string) string {
	if len(members) == 2 {
		return comms.Conversation(members[0], members[1])
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.groups[strings.Join(slices.Sorted(slices.Values(members)), " ")]
}

package main

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

const (
	companyUser  = "ada"       // the user whose searches are measured
	companyRare  = "quokkafig" // occurs in one old message of each of the first three rooms
	companyYears = 5
)

type companySize struct {
	users, messages              int
	rooms, conversations         int
	userRooms, userConversations int // how many of them companyUser searches
}

// company generates the history of an invented company. The same size always gives the same messages.
type company struct {
	companySize
	random     *rand.Rand
	vocabulary []string       // by descending frequency
	counts     map[string]int // messages by room
	all        []string       // rooms and conversations
	searched   []string       // companyUser's rooms and conversations, beginning with the public rooms

	// fill sets these fields.
	textBytes int
	recalled  []string // queries of two words from random messages in searched
}

func newCompany(sizeName string) (*company, error) {
	size, ok := map[string]companySize{
		"tiny":  {10, 3000, 6, 8, 4, 3},
		"small": {50, 200_000, 60, 300, 30, 30},
		"large": {500, 2_000_000, 400, 4000, 100, 150},
	}[sizeName]
	if !ok {
		return nil, fmt.Errorf("unknown size %q: use tiny, small or large", sizeName)
	}
	c := &company{companySize: size, random: rand.New(rand.NewPCG(1, 1)), counts: map[string]int{}}
	for rank := range 60_000 {
		c.vocabulary = append(c.vocabulary, c.inventWord(rank))
	}
	c.vocabulary[0], c.vocabulary[180], c.vocabulary[3000] = "the", "deploy", "invoice"

	var rooms []string
	for n := range size.rooms {
		rooms = append(rooms, fmt.Sprint("room-", n))
	}
	c.addRooms(rooms, 0.7, 1)
	c.shuffle(rooms[size.userRooms/3:]) // The user is in the busiest rooms, and in a random choice of the others.
	c.searched = slices.Clone(rooms[:size.userRooms])

	var conversations []string
	for n := range size.userConversations {
		conversations = append(conversations, comms.Conversation(companyUser, fmt.Sprint("user", n)))
	}
	c.searched = append(c.searched, conversations...)
	for n := 0; len(conversations) < size.conversations; n++ {
		one, other := n%size.users, (n+1+n/size.users)%size.users
		conversations = append(conversations, comms.Conversation(fmt.Sprint("user", one), fmt.Sprint("user", other)))
	}
	c.shuffle(conversations)
	c.addRooms(conversations, 0.3, 20)
	return c, nil
}

func (c *company) shuffle(list []string) {
	c.random.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
}

// inventWord returns a random word. Frequent words are shorter.
func (c *company) inventWord(rank int) string {
	word := make([]byte, 2+int(math.Log10(float64(rank+1)))+c.random.IntN(4))
	for i := range word {
		letters := [...]string{"tttnnnsssrrrhhllddccmmfpgwbvk", "eeeeaaaoooiiiuy"}[(rank+i)%2]
		word[i] = letters[c.random.IntN(len(letters))]
	}
	return string(word)
}

// addRooms divides a share of all messages among rooms, in proportion to 1/(position+offset).
func (c *company) addRooms(rooms []string, share float64, offset int) {
	var sum float64
	for n := range rooms {
		sum += 1 / float64(n+offset)
	}
	for n, room := range rooms {
		c.counts[room] = max(1, int(share*float64(c.messages)/float64(n+offset)/sum))
	}
	c.all = append(c.all, rooms...)
}

// fill writes the history to a store.
func (c *company) fill(ctx context.Context, dir string) error {
	const span = companyYears * 365 * 24 * time.Hour
	start := time.Now().Add(-span).UnixMilli()
	zipf := rand.NewZipf(c.random, 1.001, 1, uint64(len(c.vocabulary)-1))
	return fillRooms(ctx, dir, c.all, func(room string) (int, func(int) roomlog.Record) {
		count, people, position := c.counts[room], comms.RoomPeople(room), slices.Index(c.searched, room)
		var root comms.Answer
		return count, func(seq int) roomlog.Record {
			words := make([]string, min(300, 1+int(math.Exp(2.2+0.9*c.random.NormFloat64()))))
			for i := range words {
				words[i] = c.vocabulary[zipf.Uint64()]
			}
			if position >= 0 {
				c.maybeRecall(words)
			}
			if seq == 20 && 0 <= position && position < 3 {
				words[0] = companyRare
			}
			r := roomlog.Record{Kind: roomlog.KindMessage, Content: strings.Join(words, " ")}
			r.Time = start + int64((float64(seq-1)+c.random.Float64())/float64(count)*float64(span.Milliseconds()))
			r.User = fmt.Sprint("user", c.random.IntN(c.users))
			if people != nil {
				r.User = people[c.random.IntN(2)]
			}
			isReply := seq <= 9 || c.random.Float64() < 0.5 // The oldest thread has at least 8 replies.
			switch {
			case seq > 1 && isReply:
				r.Kind, r.Content = roomlog.KindAnswer, comms.JoinContent(root.Content(r.Content), root.Fields())
			case seq == 1 || c.random.Float64() < 0.25:
				root = comms.Answer{User: r.User, Seq: uint64(seq)}
			}
			c.textBytes += len(r.Words())
			return r
		}
	})
}

// maybeRecall makes a query from two long words of a message, for a few dozen messages of the whole history.
func (c *company) maybeRecall(words []string) {
	if c.random.IntN(c.messages/60) > 0 {
		return
	}
	long := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return len(word) < 5 })
	if len(long) > 1 {
		c.recalled = append(c.recalled, long[0]+" "+long[len(long)-1])
	}
}

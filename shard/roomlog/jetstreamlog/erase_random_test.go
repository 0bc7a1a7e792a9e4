package jetstreamlog

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/profiletext"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// randomChat changes messages and profiles in partition 0. Each word and each reacting user is unique.
type randomChat struct {
	*testing.T
	random   *rand.Rand
	logs     []retryLog // the first one owns the partition
	epoch    uint64
	heads    map[string]uint64 // of the open rooms
	messages []roomlog.Record  // the current versions
	words    int
}

var uniqueWord = regexp.MustCompile(`secret[0-9]+x`)

func (c *randomChat) word() string {
	c.words++
	return fmt.Sprintf("secret%dx", c.words)
}

func (c *randomChat) store(records ...roomlog.Record) {
	mustSucceed(c.T, c.logs[0].Append(c.Context(), 0, c.epoch, records))
}

func (c *randomChat) next(room string) uint64 {
	c.heads[room]++
	return c.heads[room]
}

// room returns an open room with a prefix, of which there are at most two at a time.
func (c *randomChat) room(prefix string) string {
	open := slices.DeleteFunc(slices.Sorted(maps.Keys(c.heads)), func(name string) bool { return !strings.HasPrefix(name, prefix) })
	if len(open) == 2 {
		return open[c.random.IntN(2)]
	}
	topic := c.word()
	name := fmt.Sprint(prefix, c.words)
	c.heads[name] = 0
	c.store(roomlog.Record{Room: name, Kind: roomlog.KindCreated, Content: topic})
	return name
}

func (c *randomChat) set(room, key, value string) { c.store(setFact(room, c.next(room), key, value)) }

func (c *randomChat) close(room string) {
	c.set(room, comms.FactClosed, "yes")
	delete(c.heads, room)
	c.messages = slices.DeleteFunc(c.messages, func(m roomlog.Record) bool { return m.Room == room })
}

func (c *randomChat) edit(m *roomlog.Record, text string) {
	*m = m.WithText(text)
	c.store(setFact(m.Room, c.next(m.Room), comms.DeletionOf(m.Seq).Key, ""), *m)
}

// react adds a reaction. Half of the time, it then deletes the reacting user, as px user delete does.
func (c *randomChat) react(m *roomlog.Record) {
	user := c.word()
	var reactions []roomlog.Record
	for _, isBack := range []bool{false, true}[:1+c.random.IntN(2)] {
		to := comms.Reaction{Seq: m.Seq, Emoji: "👍", Back: isBack}
		r := setFact(m.Room, c.next(m.Room), to.Fact().Key, "")
		*m, _ = m.WithReaction(to, user, true, r.Seq)
		c.store(r, *m)
		reactions = append(reactions, r.WithText(""))
	}
	if len(reactions) == 2 {
		c.store(append(reactions, setFact(m.Room, c.next(m.Room), comms.DeletionOf(m.Seq).Key, ""))...)
	}
}

func (c *randomChat) changeMessage() {
	i := c.random.IntN(len(c.messages))
	m := &c.messages[i]
	words := uniqueWord.FindAllString(m.Words(), -1)
	switch c.random.IntN(8) {
	case 0:
		c.edit(m, "")
		c.messages = slices.Delete(c.messages, i, i+1)
	case 1:
		c.edit(m, strings.Join(append(words[:c.random.IntN(len(words))], c.word()), " "))
	case 2, 3:
		c.react(m)
	default:
		for range 3 {
			words = append(words, c.word())
			c.edit(m, strings.Join(words, " ")+[]string{"", " ▉", "…", "\n```"}[c.random.IntN(4)])
		}
	}
}

func (c *randomChat) move() {
	mustSucceed(c.T, c.logs[0].Release(c.Context(), 0, c.epoch, roomlog.Release{}))
	slices.Reverse(c.logs)
	former, err := c.logs[0].Owner(c.Context(), 0)
	mustSucceed(c.T, err)
	now, err := c.logs[0].Acquire(c.Context(), 0, former, roomlog.Owner{Boot: fmt.Sprint("b", c.epoch+1)})
	mustSucceed(c.T, err)
	c.epoch = now.Epoch
}

// act makes one change. Between the turns of an erasure, it may close a room, but not move the partition.
func (c *randomChat) act() {
	switch n := c.random.IntN(40); {
	case n < 7 || len(c.messages) == 0:
		room := c.room("room")
		var pack []roomlog.Record
		for range 1 + c.random.IntN(3) {
			pack = append(pack, roomlog.Record{Room: room, Seq: c.next(room), Epoch: c.epoch, Kind: roomlog.KindMessage, Content: c.word()})
		}
		c.store(pack...)
		c.messages = append(c.messages, pack...)
	case n < 27:
		c.changeMessage()
	case n < 32:
		keys := []string{profiletext.StatusKey, profiletext.JobKey, comms.FactStar + "go"}
		c.set(c.room("@user"), keys[n%3], []string{c.word(), c.word(), ""}[c.random.IntN(3)])
	case n < 37:
		c.set(c.room("@user"), []string{comms.FactRead, comms.FactInbox + "go", comms.FactIdle}[n%3], fmt.Sprint(c.words))
	default:
		c.close(c.room([]string{"room", "@user", "@user"}[n%3]))
	}
}

// eraseForAWhile lets the chat continue between turns, and may stop before the end.
func (c *randomChat) eraseForAWhile() {
	turns := turnCounter{before: func(roomlog.Backlog) error {
		switch c.random.IntN(12) {
		case 0:
			return errNoTurn
		case 1, 2, 3:
			c.act()
		}
		return nil
	}}
	if err := c.logs[0].Erase(turns.context(c.T), 0, c.epoch); !errors.Is(err, errNoTurn) {
		mustSucceed(c.T, err)
	}
}

// readableWords returns the words that reads return.
func (c *randomChat) readableWords() map[string]bool {
	var text strings.Builder
	for info, err := range roomlog.EachRoom(c.Context(), c.logs[0], 0, "") {
		mustSucceed(c.T, err)
		if info.IsClosed() {
			continue
		}
		fmt.Fprintln(&text, info)
		for r, err := range roomlog.EachRecord(c.Context(), c.logs[0], 0, info.Name, 1) {
			mustSucceed(c.T, err)
			fmt.Fprintln(&text, r.Content)
		}
	}
	return wordsIn(text.String())
}

func wordsIn(text string) map[string]bool {
	found := map[string]bool{}
	for _, word := range uniqueWord.FindAllString(text, -1) {
		found[word] = true
	}
	return found
}

// storedWords returns the words in a server's files, and in the first log's cache.
func storedWords(t *testing.T, dir string, cache *follower) map[string]bool {
	all, err := io.ReadAll(io.NewSectionReader(cache.file, 0, 1<<30))
	mustSucceed(t, err)
	mustSucceed(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		data, _ := os.ReadFile(path) // The server may remove a file at any time.
		all = append(all, data...)
		return nil
	}))
	return wordsIn(string(all))
}

// TestFilesHoldOnlyReadableTextAfterRandomChanges uses more seeds with PX_ERASE_SEEDS.
func TestFilesHoldOnlyReadableTextAfterRandomChanges(t *testing.T) {
	t.Parallel()
	for seed := range uint64(envInt("PX_ERASE_SEEDS", 2)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			server := natstest.Start(t, natstest.Config{})
			cached := openOwned(t, server.URL())
			plain := mustOpen(t, Options{URL: server.URL(), Cluster: cached.cluster, Partitions: 2})
			if seed%2 == 1 { // as in a long stream
				cached.rollupRange, plain.rollupRange = 0, 0
			}
			withCache(t, cached)
			c := &randomChat{
				T: t, random: rand.New(rand.NewPCG(seed, 1)), logs: []retryLog{cached, plain}, epoch: 1, heads: map[string]uint64{},
			}
			for range 200 {
				switch c.act(); c.random.IntN(20) {
				case 0:
					c.move()
				case 1, 2:
					c.eraseForAWhile()
				}
			}
			mustSucceed(t, c.logs[0].Erase(t.Context(), 0, c.epoch))
			readable, stored := c.readableWords(), storedWords(t, server.Config.Dir, awaitCache(t, cached, 0))
			for word := range stored {
				if !readable[word] {
					t.Errorf("%s is deleted or replaced, but still stored", word)
				}
			}
			for _, m := range c.messages {
				for word := range wordsIn(m.Content) {
					if !readable[word] || !stored[word] {
						t.Errorf("%s is lost", word)
					}
				}
			}
		})
	}
}

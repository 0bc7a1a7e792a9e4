package comms

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A thread is a message, called its root, and the replies that lead back to it, directly or through other replies.
// Nothing is stored for a thread: the room's shard derives it from the replies.

// MaxThreadReplies is the number of replies that a ThreadList names for one thread.
const MaxThreadReplies = 1000

// ListThreads requests the threads whose roots have the sequence numbers From to To, which may span at most MaxPage
// records. The room need not be joined. The response is ThreadList, Redirect or Error (CodeNotReady with a retry
// delay while the shard is busy with searches).
type ListThreads struct {
	Room string `json:"r"`
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
	Tag  string `json:"tag,omitempty"` // echoed in the response; see CheckID
}

// CommandType implements Command.
func (ListThreads) CommandType() string { return "threads" }

func (c ListThreads) check() error {
	if c.From < 1 || c.To < c.From || c.To-c.From >= MaxPage {
		return errorf(CodeBadRange, "a list of threads must span 1 to %d records, not %d to %d", MaxPage, c.From, c.To)
	}
	return cmp.Or(CheckRoomName(c.Room), checkOptionalID(c.Tag))
}

// ThreadList is the response to ListThreads.
type ThreadList struct {
	Room    string   `json:"r"`
	Threads []Thread `json:"threads"` // in ascending order of their roots; messages without replies are omitted
	To      uint64   `json:"to"`      // ListThreads.To, or less if the later threads do not fit into the response
	Head    uint64   `json:"head"`    // the replies up to this sequence number are included
	Tag     string   `json:"tag,omitempty"`
}

// EventType implements Event.
func (ThreadList) EventType() string { return "thread_list" }

// Thread names the messages of a thread.
type Thread struct {
	Root    uint64   `json:"root"`
	Replies []uint64 `json:"replies"`         // sequence numbers of the newest MaxThreadReplies, in ascending order
	Older   int      `json:"older,omitempty"` // number of replies before those
}

// FollowedThread summarizes a thread. Its records have only the beginning of their texts, and no Fields.
type FollowedThread struct {
	Root    Record `json:"root"` // has no text if it is deleted or has expired
	Newest  Record `json:"newest"`
	Replies int    `json:"replies"`
}

// fieldAnswered is the field of a deletion's record that names the targets of the deleted replies. A deleted message has
// no fields of its own, and the replies to it would otherwise leave their thread.
const fieldAnswered = "answered"

// WithDeletedReplies returns the fields of a deletion's record, with the target of each deleted reply added.
func (f Fields) WithDeletedReplies(targets map[uint64]uint64) Fields {
	if len(targets) == 0 {
		return f
	}
	var pairs []string
	for _, seq := range slices.Sorted(maps.Keys(targets)) {
		pairs = append(pairs, fmt.Sprint(seq, ":", targets[seq]))
	}
	return f.With(fieldAnswered, strings.Join(pairs, " "))
}

// DeletedReplies reverses WithDeletedReplies. Every target is older than its reply.
func (f Fields) DeletedReplies() (targets map[uint64]uint64) {
	if !f.mayHave(fieldAnswered) {
		return nil
	}
	targets = map[uint64]uint64{}
	for pair := range strings.FieldsSeq(f.Text(fieldAnswered)) {
		var seq, target uint64
		if _, err := fmt.Sscanf(pair, "%d:%d", &seq, &target); err == nil && 0 < target && target < seq {
			targets[seq] = target
		}
	}
	return targets
}

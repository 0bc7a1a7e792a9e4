package chat

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
)

const (
	SearchPage = 100 // matches per request to a shard

	// RecentMentions is how far back a search for mentions goes until the user asks for more. Mentions may be rare,
	// so without a limit every key would make the shards scan the entire history.
	RecentMentions = 30 * 24 * time.Hour
)

// TimedOutShards maps the shards whose requests timed out to the error text. Their other rooms are skipped, to avoid
// one timeout per room.
type TimedOutShards map[string]string

// ShardOf returns the name of the shard that serves a room, "" if it is not known.
func ShardOf(st state.State, room string) string {
	if r := st.Room(room); r != nil {
		return r.Link.Shard
	}
	return ""
}

// RecordFailure marks a room as failed in search, and remembers its shard if the request timed out.
func (s TimedOutShards) RecordFailure(search *state.Search, room, shard string, err error) {
	reason := textio.OneLine(ErrorText(err))
	if search.Fail(room, reason); shard != "" && errors.Is(err, context.DeadlineExceeded) {
		s[shard] = reason
	}
}

// YourRooms describes the user's n joined rooms.
func YourRooms(n int) string {
	if n == 1 {
		return "your one room"
	}
	return fmt.Sprintf("your %d rooms", n)
}

// HasWords reports whether every word of query occurs in one of texts, ignoring case.
func HasWords(query string, texts ...string) bool {
	all := strings.ToLower(strings.Join(texts, " "))
	return !slices.ContainsFunc(strings.Fields(strings.ToLower(query)), func(word string) bool { return !strings.Contains(all, word) })
}

// Package highlight adds syntax highlighting to the fenced code in messages. Its grammars backtrack, and any user can
// choose their input, so it limits the work for each message and for the process. Code beyond a limit stays plain.
package highlight

import (
	"crypto/sha256"
	"slices"
	"sync"
	"time"

	"positivity-exchange/comms/textformat"
	"positivity-exchange/resources/contain"
)

const (
	maxBytes = 16 << 10               // how much of a message is highlighted
	maxTime  = 500 * time.Millisecond // for one message

	// A process highlights for at most one part in timeShare of its time, and can save up to maxBurst of that.
	timeShare = 10
	maxBurst  = 3 * time.Second

	maxCached = 100_000 // tokens and messages in the cache
)

// highlighter computes the tokens of each message once. It stores no text, so deleted messages need no eviction.
type highlighter struct {
	cache sync.Map // []token by the SHA-256 of the message

	mu       contain.Mutex // held while tokenizing
	cached   int           // see maxCached
	repaidAt time.Time     // when the time that was spent will have been earned
}

// shared serves all users of a gateway.
var shared highlighter

// Parse is like textformat.Parse, and adds the styles of textformat.Syntax to code in a known language.
func Parse(text string) textformat.Text { return shared.parse(text) }

func (h *highlighter) parse(text string) textformat.Text {
	parsed := textformat.Parse(text)
	fences := slices.DeleteFunc(slices.Clone(parsed.Fences), func(f textformat.Fence) bool {
		return f.From >= maxBytes || lexers()[f.Language] == nil
	})
	if len(fences) == 0 {
		return parsed
	}
	for _, t := range h.tokens(text, fences) {
		for at := t.from; at < t.to; at++ {
			parsed.Looks[at] |= t.look
		}
	}
	return parsed
}

func (h *highlighter) tokens(text string, fences []textformat.Fence) (tokens []token) {
	key := sha256.Sum256([]byte(text))
	if known, ok := h.cache.Load(key); ok {
		return known.([]token)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if known, ok := h.cache.Load(key); ok { // All readers of a room receive a message at the same time.
		return known.([]token)
	}
	start := time.Now()
	debt := max(0, h.repaidAt.Sub(start))
	if debt > timeShare*maxBurst {
		return nil
	}
	for _, fence := range fences {
		if time.Since(start) < maxTime {
			fence.To = min(fence.To, maxBytes)
			tokens = append(tokens, tokenize(text, fence, start.Add(maxTime))...)
		}
	}
	h.repaidAt = start.Add(debt + timeShare*time.Since(start))
	if h.cached > maxCached {
		h.cache.Clear()
		h.cached = 0
	}
	h.cached += 1 + len(tokens)
	h.cache.Store(key, tokens)
	return tokens
}

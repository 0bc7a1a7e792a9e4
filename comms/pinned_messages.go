package comms

import (
	"strconv"
	"strings"
)

// FactPinnedMessage is a key prefix, followed by a sequence number. The value is "yes" while that message is pinned.
// The setting holds no text, so edits, deletion and retention apply as usual.
const FactPinnedMessage = "pin."

// PinnedMessage returns the sequence number in a FactPinnedMessage key, and 0 for any other key.
func (f Fact) PinnedMessage() uint64 {
	digits, isPin := strings.CutPrefix(f.Key, FactPinnedMessage)
	if !isPin {
		return 0
	}
	seq, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || seq > MaxSeq || digits[0] == '0' { // Each message has only one key.
		return 0
	}
	return seq
}

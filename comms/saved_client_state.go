package comms

import (
	"fmt"
	"strconv"
	"strings"
)

// FactVisit is the PersonalRoom key under which a client without local storage, such as an SSH session, saves its
// state: drafts, unsent messages and open rooms. Clients set an opaque text of up to MaxContent bytes, and read back
// an encoded Visit.
const FactVisit = "visit"

// Visit is saved client state: the stored value of FactVisit. The shard adds Since and Seq to the client's text.
type Visit struct {
	// Since is when the account was registered, in Unix milliseconds. It ties the state to that account, so that a user
	// who later registers the same name does not receive it.
	Since int64
	Seq   uint64 // sequence number of the record that saved this state
	Text  string // the client's state; "" if none was saved
}

// String formats v as the value of FactVisit, such as "1766400000000 12 text".
func (v Visit) String() string { return fmt.Sprint(v.Since, " ", v.Seq, " ", v.Text) }

// ParseVisit parses the format of Visit.String. It returns the zero Visit for invalid input.
func ParseVisit(value string) (v Visit) {
	since, rest, _ := strings.Cut(value, " ")
	seq, text, _ := strings.Cut(rest, " ")
	var err, err2 error
	v.Since, err = strconv.ParseInt(since, 10, 64)
	v.Seq, err2 = strconv.ParseUint(seq, 10, 64)
	if err != nil || err2 != nil {
		return Visit{}
	}
	v.Text = text
	return v
}

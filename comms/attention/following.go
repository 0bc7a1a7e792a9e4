package attention

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

// Following decides which replies of one thread address a reader. A user follows a thread after starting it, writing in
// it or being mentioned in it. An explicit choice overrides what happened before it.
type Following struct {
	reader    Reader
	choice    comms.ThreadChoice
	hasChoice bool // the choice has yet to take effect
	isOn      bool
}

// Following returns the state before the first message of a thread. The zero choice means that the user has made none.
func (r Reader) Following(choice comms.ThreadChoice) *Following {
	return &Following{reader: r, choice: choice, hasChoice: choice.Root != 0}
}

// Add takes the thread's next message, and reports whether it addresses the reader as a follower. Messages that do not
// involve the reader may be omitted.
func (f *Following) Add(rec comms.Record) bool {
	if f.hasChoice && rec.Seq > f.choice.After {
		f.isOn, f.hasChoice = f.choice.Follows, false
	}
	isUnfollowedLater := f.hasChoice && !f.choice.Follows
	isAddressed := f.isOn && !isUnfollowedLater && f.reader.Heeds(rec)
	f.isOn = f.isOn || f.reader.IsInvolvedBy(rec)
	return isAddressed
}

// IsOn reports whether a further reply would address the reader.
func (f *Following) IsOn() bool {
	if f.hasChoice {
		return f.choice.Follows
	}
	return f.isOn
}

// IsInvolvedBy reports whether rec makes the reader follow its thread. A webhook's message under the reader's name does,
// because a user who replies to it sees that name.
func (r Reader) IsInvolvedBy(rec comms.Record) bool {
	_, text, _ := rec.Answer()
	r.Words = nil // Keywords and teams change, and the threads that the user follows must not change with them.
	return rec.User == r.User || r.Heeds(rec) && r.IsMentionedIn(text)
}

// MayInvolve returns names among which are those of all users whom rec involves. It lets a shard examine a message once
// for all readers.
func MayInvolve(rec comms.Record, isPrivateServer bool) []string {
	_, text, _ := rec.Answer()
	names := append(textformat.AtNames(text), rec.User, Addressee(text))
	if strings.Contains(text, "-") {
		names = append(names, textformat.AtUsers(text, func(string) bool { return true })...)
	}
	if isPrivateServer {
		return names
	}
	isSeparator := func(r rune) bool { return r != '-' && (r < 'a' || r > 'z') && (r < '0' || r > '9') }
	return slices.AppendSeq(names, strings.FieldsFuncSeq(strings.ToLower(text), isSeparator))
}

// DependsOnThread reports whether rec, for which Reason returns "", addresses the reader if the reader follows its
// thread. For since, see comms.ListUnread.ThreadsSince.
func (r Reader) DependsOnThread(rec comms.Record, since int64) bool {
	_, _, isReply := rec.Answer()
	return isReply && !isLaterPart(rec) && r.Heeds(rec) && (rec.Fields.InThread() || rec.Time >= since)
}

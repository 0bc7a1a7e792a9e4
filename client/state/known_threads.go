package state

import (
	"slices"

	"positivity-exchange/comms"
)

// Whether a reply addresses the user depends on the earlier messages of its thread, which a client rarely has. If each
// client asked the shard about each reply, a reply would cost one request for each reader. The answer about one reply
// therefore stands for the later replies of its thread, until something happens that could change it.

// maxKnownThreads limits the threads that a room remembers.
const maxKnownThreads = 64

// knownThreads records which of a room's active threads the user follows.
type knownThreads struct {
	list      []knownThread // oldest first
	changedAt uint64        // an answer about a reply up to this record may be outdated
}

// knownThread is the answer about one reply.
type knownThread struct {
	root       uint64 // as Room.RootOf returns it; the real root if the user follows the thread
	reply      uint64
	isFollowed bool
}

func (k *knownThreads) add(thread knownThread) {
	others := slices.DeleteFunc(slices.Clone(k.list), func(old knownThread) bool { return old.root == thread.root })
	k.list = append(others[max(0, len(others)-maxKnownThreads+1):], thread)
}

// forgetAll is called when the user may have begun to follow a thread, as of the record at.
func (k *knownThreads) forgetAll(at uint64) { k.list, k.changedAt = nil, max(k.changedAt, at) }

// forgetFollowed is called when a message that made the user follow a thread may be gone, as of the record at.
func (k *knownThreads) forgetFollowed(at uint64) {
	k.list = slices.DeleteFunc(slices.Clone(k.list), func(thread knownThread) bool { return thread.isFollowed })
	k.changedAt = max(k.changedAt, at)
}

// reviseKnownThreads must be called for every record that arrives live, even if it is loaded already.
func (r *Room) reviseKnownThreads(rec comms.Record, s State) {
	fact, _ := rec.Fields.Fact()
	_, isEdit := fact.Messages()
	_, _, isReply := rec.Answer()
	switch at := max(r.Last, rec.Seq); {
	case isReply && s.Reader().IsInvolvedBy(rec), isEdit && s.Reader().IsMentionedIn(fact.Value):
		r.knownThreads.forgetAll(at)
	case isEdit:
		r.knownThreads.forgetFollowed(at)
	}
}

// knownThreadOf returns what is known about the thread of a reply that has just arrived.
func (r *Room) knownThreadOf(reply comms.Record, s State) (_ knownThread, isKnown bool) {
	if len(r.knownThreads.list) == 0 || !s.Reader().DependsOnThread(reply, s.threadsSince()) {
		return knownThread{}, false
	}
	to, _, _ := reply.Answer()
	root := r.RootOf(to).Seq
	for _, thread := range r.knownThreads.list {
		if thread.root == root && thread.reply < reply.Seq {
			return thread, thread.isFollowed || to.User != s.User // A reply to the user's own reply always counts.
		}
	}
	return knownThread{}, false
}

// learnThreads records what the shard's answer shows about the threads of the loaded replies.
func (r *Room) learnThreads(asked comms.UnreadQuery, since int64, found comms.RoomUnread, s State) {
	reader, first := s.Reader(), max(r.knownThreads.changedAt+1, asked.Ranges.First())
	for _, choice := range asked.Threads { // A choice takes effect after a record that may not have arrived yet.
		first = max(first, choice.After+1)
	}
	for _, l := range r.Lines[r.find(first):] {
		isAnswered := l.Seq >= first && l.Seq <= found.To && asked.Ranges.Overlaps(l.Seq, l.Seq)
		// A file has no item of its own if a comment follows.
		if !isAnswered || !reader.DependsOnThread(l.Record, since) || l.HasFile() {
			continue
		}
		to, _, _ := l.Answer()
		thread := knownThread{root: r.RootOf(to).Seq, reply: l.Seq}
		at := slices.IndexFunc(found.Items, func(item comms.UnreadItem) bool { return item.Seq == l.Seq })
		if at >= 0 {
			item := found.Items[at]
			isForReplyAlone := item.Reason != comms.ReasonThread || to.User == s.User && to.Seq != item.Thread
			if isForReplyAlone || item.Thread != thread.root {
				continue
			}
			thread.isFollowed = true
		}
		r.knownThreads.add(thread)
	}
}

package state

import (
	"slices"

	"positivity-exchange/comms"
)

// Each file is a record, and the comment or the last file lists the others; see comms.Fields.Files. They are displayed and
// counted as one message, at that newest record. A file is an ordinary message until such a record is loaded, so none is
// hidden if the rest of its message never arrives.

// HasFile reports whether the line is the record of a file.
func (l Line) HasFile() bool {
	_, ok := l.Fields.File()
	return ok
}

// listedBy returns the newest loaded message that lists a file, or 0.
func (r *Room) listedBy(file Line) (seq uint64) {
	if file.Seq == 0 || !file.HasFile() {
		return 0
	}
	later := r.Lines[r.find(file.Seq+1):]
	for _, lines := range [][]*Line{later[:min(len(later), partSearchRange)], Pointers(r.Answered)} {
		for _, l := range lines {
			if l.User != file.User || l.Seq <= max(seq, file.Seq) || l.Fields.ChangesMessages() {
				continue
			}
			if slices.Contains(l.Fields.Files(), file.Seq) {
				seq = l.Seq
				if !l.HasFile() { // A comment is the last record of its message.
					return seq
				}
			}
		}
	}
	return seq
}

// hasResponses reports whether a file has reactions or replies of its own, as from a client that displays each file as a
// message. It then keeps its row, so that they are displayed.
func (r *Room) hasResponses(file Line) bool {
	isReply := func(l *Line) bool { return l.likelyRoot() == file.Seq }
	listed, _ := r.listedThread(file.Seq)
	return len(file.Fields.Reactions()) > 0 || len(listed.Replies) > 0 || slices.ContainsFunc(r.Lines[r.find(file.Seq):], isReply)
}

// IsAttached reports whether l is a file that is displayed as part of a later message.
func (r *Room) IsAttached(l Line) bool { return r.listedBy(l) != 0 && !r.hasResponses(l) }

// DisplayedAt returns the message that displays the file seq. For any other record, it returns seq.
func (r *Room) DisplayedAt(seq uint64) uint64 {
	if l, _ := r.loaded(seq); r.IsAttached(l) {
		return r.listedBy(l)
	}
	return seq
}

// Files returns the earlier files that are displayed as part of l. One that is not loaded has only its sequence number.
func (r *Room) Files(l Line) (files []Line) {
	seqs := l.Fields.Files()
	if len(seqs) == 0 || !l.IsMessage() || r.listedBy(l) != 0 {
		return nil
	}
	for _, seq := range seqs {
		switch file, isLoaded := r.loaded(seq); {
		case !isLoaded && seq >= r.First:
			files = append(files, Line{Record: comms.Record{Seq: seq}})
		case file.User == l.User && file.HasFile() && !r.hasResponses(file):
			files = append(files, file)
		}
	}
	return files
}

// FileNumbers returns the sequence numbers of Files.
func (r *Room) FileNumbers(l Line) (seqs []uint64) {
	for _, file := range r.Files(l) {
		seqs = append(seqs, file.Seq)
	}
	return seqs
}

// FilesToSave returns the files of the comment seq, or else seq itself.
func (r *Room) FilesToSave(seq uint64) []uint64 {
	l, _ := r.loaded(seq)
	if files := r.FileNumbers(l); len(files) > 0 && !l.HasFile() {
		return files
	}
	return []uint64{seq}
}

// NeededBy returns the records that l displays, and that are neither loaded nor requested: its files and the message that
// it replies to.
func (r *Room) NeededBy(l Line) (seqs []uint64) {
	if seq, lacks := r.NeedsOriginal(l); lacks {
		seqs = append(seqs, seq)
	}
	for _, seq := range l.Fields.Files() {
		if seq >= r.First && !r.Has(seq) && r.fetchedIndex(seq) < 0 && l.IsMessage() {
			seqs = append(seqs, seq)
		}
	}
	return seqs
}

// uncountFiles leaves rec as the only unread record of its message. A file whose own name mentions the user stays marked.
func (r *Room) uncountFiles(rec comms.Record) {
	for _, seq := range rec.Fields.Files() {
		r.uncount(seq)
		isMention := func(item comms.UnreadItem) bool { return item.Seq == seq && item.Reason == comms.ReasonMention }
		if !slices.ContainsFunc(r.Items(), isMention) {
			r.Remove(seq, seq)
			r.ForYou = slices.DeleteFunc(slices.Clone(r.ForYou), func(l Line) bool { return l.Seq == seq })
		}
	}
}

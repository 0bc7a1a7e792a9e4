package state

import (
	"cmp"
	"maps"
	"slices"

	"positivity-exchange/client/internal/lineedit"
)

// A room and each of its threads have their own draft. Room.Draft belongs to the open thread, or else to the room.

// SetThread opens a thread, or closes the open one if t is zero, and exchanges the draft.
func (r *Room) SetThread(t Thread) {
	if t.Root != r.Thread.Root {
		next := r.DraftOf(t.Root)
		r.setOtherDraft(t.Root, lineedit.Input{})
		r.setOtherDraft(r.Thread.Root, r.Draft)
		r.Draft = next
	}
	r.Thread = t
}

// DraftOf returns the draft of a thread, or that of the room if root is 0.
func (r *Room) DraftOf(root uint64) lineedit.Input {
	if root == r.Thread.Root {
		return r.Draft
	}
	return r.otherDrafts[root]
}

// SetDraft replaces the draft of a thread, or that of the room if root is 0.
func (r *Room) SetDraft(root uint64, draft lineedit.Input) {
	if root == r.Thread.Root {
		r.Draft = draft
	} else {
		r.setOtherDraft(root, draft)
	}
}

// HasDraft reports whether the room or one of its threads has a draft.
func (r *Room) HasDraft() bool { return !r.Draft.Empty() || len(r.otherDrafts) > 0 }

// OtherDrafts returns the texts of the drafts other than Draft.
func (r *Room) OtherDrafts() (texts []string) {
	for _, root := range slices.Sorted(maps.Keys(r.otherDrafts)) {
		texts = append(texts, r.otherDrafts[root].Aside(), r.otherDrafts[root].Own())
	}
	return texts
}

func (r *Room) setOtherDraft(root uint64, draft lineedit.Input) {
	drafts := map[uint64]lineedit.Input{}
	maps.Copy(drafts, r.otherDrafts) // Earlier states share the map.
	drafts[root] = draft
	if draft.Empty() {
		delete(drafts, root)
	}
	r.otherDrafts = drafts
}

// threadDrafts returns the unsent text of each thread, by its root.
func (r *Room) threadDrafts() (texts map[uint64]string) {
	add := func(root uint64, draft lineedit.Input) {
		if text := cmp.Or(draft.Aside(), draft.Own()); root != 0 && text != "" {
			if texts == nil {
				texts = map[uint64]string{}
			}
			texts[root] = text
		}
	}
	for root, draft := range r.otherDrafts {
		add(root, draft)
	}
	add(r.Thread.Root, r.Draft)
	return texts
}

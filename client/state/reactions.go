package state

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kyokomi/emoji/v2"

	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
)

// A reaction is a separate, hidden record. It is displayed on the message that it refers to.

// QuickEmoji lists the most common reactions, one rune each. /react accepts their 1-based positions.
const QuickEmoji = "👍❤😂🎉👀✅"

// reaction returns the line's reaction; ok is false if it is not one.
func (l Line) reaction() (to comms.Reaction, ok bool) {
	if !l.Fields.ChangesMessages() {
		return to, false
	}
	fact, _ := l.Fields.Fact()
	return fact.Reaction()
}

// react adds or removes a reaction on the message l, unless l already reflects it. reactionRecord is the record that
// stored the reaction.
func (l *Line) react(to comms.Reaction, reactionRecord Line) {
	if reacted := l.Fields.Reacted(); reactionRecord.Seq > reacted && l.IsMessage() {
		l.Record, _ = l.WithReaction(to, reactionRecord.User, reactionRecord.Own, reacted)
	}
}

// applyReactions applies the reactions among newly added lines. They may be older than reactions already loaded, so
// all later ones are replayed in order.
func (r *Room) applyReactions(lines []*Line) {
	first, changed := uint64(comms.MaxSeq), map[uint64]bool{}
	for _, l := range lines {
		if to, reacts := l.reaction(); reacts {
			if i := r.index(to.Seq); i >= 0 && l.Seq > r.Lines[i].Fields.Reacted() {
				first, changed[to.Seq] = min(first, l.Seq), true
			}
			if i := r.fetchedIndex(to.Seq); i >= 0 && l.Seq > r.Answered[i].Fields.Reacted() {
				r.Answered = slices.Clone(r.Answered)
				r.Answered[i].react(to, *l)
			}
		}
	}
	if len(changed) == 0 {
		return
	}
	r.Lines = slices.Clone(r.Lines)
	for _, l := range r.Lines[r.find(first):] {
		if to, reacts := l.reaction(); reacts && changed[to.Seq] {
			r.changeLine(r.index(to.Seq), func(message *Line) { message.react(to, *l) })
		}
	}
}

// Reactions returns a message's reactions, excluding those of ignored users. A guest who used a name that is now
// registered gets a question mark.
func (s State) Reactions(l Line) (all []comms.Reactions) {
	for _, one := range l.Fields.Reactions() {
		var users []string
		for _, name := range one.Users {
			user, isGuest := strings.CutSuffix(name, comms.GuestSign)
			if isGuest && s.Owned.Has(user) {
				user = name
			}
			if !s.Personal.Ignores(strings.TrimSuffix(name, comms.GuestSign)) {
				users = append(users, user)
			}
		}
		if len(users) > 0 {
			all = append(all, comms.Reactions{Emoji: one.Emoji, Users: users})
		}
	}
	return all
}

// HasReacted reports whether the user has reacted to l with emoji.
func (s State) HasReacted(l Line, emoji string) bool {
	name := s.User
	if !s.Owned.Has(name) {
		name += comms.GuestSign
	}
	return slices.ContainsFunc(l.Fields.Reactions(), func(one comms.Reactions) bool { return one.Emoji == emoji && slices.Contains(one.Users, name) })
}

// EmojiOf parses an emoji given as itself, by name with or without colons, or by a colon and a prefix of its name.
func EmojiOf(text string) (symbol string, ok bool) {
	if symbol, ok = comms.ParseEmoji(text); ok {
		return symbol, true
	}
	name := strings.ToLower(text)
	if symbol, ok = comms.ParseEmoji(emoji.CodeMap()[":"+strings.Trim(name, ":")+":"]); ok || !strings.HasPrefix(name, ":") || len(name) < 2 {
		return symbol, ok
	}
	return comms.ParseEmoji(markup.EmojiWithPrefix(name))
}

// EmojiName returns the shortest name of an emoji with its colons, or the emoji itself if it has none.
func EmojiName(symbol string) string {
	for _, written := range []string{symbol, symbol + "\ufe0f"} {
		names := slices.Clone(emoji.RevCodeMap()[written])
		slices.SortFunc(names, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
		if len(names) > 0 {
			return names[0]
		}
	}
	return symbol
}

// ReactTarget returns the message that /react refers to. If seq is 0, that is the selected message, or else the
// view's newest by another user when the user began typing. On failure, refused is the explanation for the user.
func (s State) ReactTarget(seq uint64) (l Line, refused string) {
	r := s.Current()
	if chosen, ok := s.SelectedMessage(); ok && seq == 0 {
		return chosen, ""
	}
	if l, loaded := r.MessageOf(r.DisplayedAt(seq)); seq > 0 && loaded {
		return l, ""
	} else if seq > 0 {
		return l, s.NotLoaded(seq)
	}
	l = s.newestBeforeCommand(func(l Line) bool { return !l.Mine })
	if l.Seq != 0 {
		return l, ""
	}
	return l, "no message from another user to select; give a message number, such as #1234"
}

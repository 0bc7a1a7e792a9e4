package state

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kyokomi/emoji/v2"
)

// recentLines is how many lines are searched for recent authors when completing a name.
const recentLines = 200

// completion is the state of a tab completion. Each further Tab selects the next candidate.
type completion struct {
	from       int      // byte offset of the word
	candidates []string // best first
	chosen     int      // index of the candidate currently in the text
}

// Complete completes the word before the cursor: a command after '/', a room after '#', an emoji after ':', and
// otherwise a user name. Repeated calls cycle through the candidates, forward if by is 1 and backward from the last
// if it is -1.
func (s State) Complete(in Input, by int) Input {
	if len(in.completion.candidates) > 0 {
		return in.writeCandidate(in.completion, by)
	}
	before := in.Before()
	from := wordStart(before)
	word := before[from:]
	c := completion{from: from, candidates: s.candidates(strings.ToLower(word), in.text[:from])}
	if len(c.candidates) == 0 {
		return in
	}
	return in.writeCandidate(c, min(by, 0))
}

// wordStart returns the offset of the last word in text, which follows whitespace or opening punctuation.
func wordStart(text string) int {
	word := text[strings.LastIndexAny(text, " \n")+1:]
	if i := strings.LastIndexFunc(word, func(r rune) bool { return strings.ContainsRune("([{<\"“„«,;=|*", r) }); i >= 0 {
		_, size := utf8.DecodeRuneInString(word[i:])
		word = word[i+size:]
	}
	return len(text) - len(strings.TrimLeft(word, "'‘`_~"))
}

// writeCandidate moves the selection by the given offset and inserts that candidate.
func (in Input) writeCandidate(c completion, by int) Input {
	n := len(c.candidates)
	c.chosen = ((c.chosen+by)%n + n) % n
	word := c.candidates[c.chosen]
	out := in.change(in.text[:c.from]+word+in.text[in.cursor:], c.from+len(word))
	out.completion = c
	return out
}

// candidates returns the completions of word, given the text before it. word must be lowercase, as all names are.
func (s State) candidates(word, before string) []string {
	if slash, ok := strings.CutPrefix(strings.TrimSpace(before), "/"); ok {
		if command, ok := commandNamed(slash); ok && command.complete != nil { // word is the command's first argument.
			return command.complete(s, word)
		}
	}
	if word == "" {
		return nil
	}
	switch first := before == ""; {
	case first && word[0] == '/':
		return completeCommand(word)
	case word[0] == '#':
		return s.completeRoom(s.Rooms, word, " ")
	case word[0] == ':' && len(word) > 1:
		return completeEmoji(word)
	default:
		return s.completeUser(word, first)
	}
}

// completeCommand returns the commands that start with word, which includes the slash.
func completeCommand(word string) (list []string) {
	for _, c := range Commands() {
		if strings.HasPrefix("/"+c.Name, word) {
			list = append(list, "/"+c.Name+" ")
		}
	}
	return list
}

// completeRoom returns the titles of the rooms that start with word, each followed by end. They have a '#' if word
// does. A direct conversation is returned under its full name and never has a '#'.
func (s State) completeRoom(rooms []*Room, word, end string) (list []string) {
	sign := word[:len(word)-len(RoomName(word))]
	for _, r := range rooms {
		name := r.Name
		if !IsConversation(name) {
			name = sign + s.RoomTitle(name)
		}
		if strings.HasPrefix(name, word) {
			list = append(list, name+end)
		}
	}
	return list
}

// completeAnyRoom completes the name of any known room.
func completeAnyRoom(s State, word string) []string { return s.completeRoom(s.Rooms, word, "") }

// completeJoinedRoom completes the name of one of the user's rooms.
func completeJoinedRoom(s State, word string) []string {
	return s.completeRoom(s.userRooms(), word, "")
}

// completeHashRoom is like completeJoinedRoom, but adds a leading '#' and a trailing space.
func completeHashRoom(s State, word string) []string {
	return s.completeRoom(s.userRooms(), "#"+RoomName(word), " ")
}

// completeNotifyLevel completes the argument of /notify.
func completeNotifyLevel(_ State, word string) []string {
	levels := []string{NotifyAll, NotifyMentions, NotifyNone}
	return slices.DeleteFunc(levels, func(level string) bool { return !strings.HasPrefix(level, word) })
}

// completeTopic completes an empty argument of /topic to the current topic, for editing. Other words are completed
// like message text.
func completeTopic(s State, word string) []string {
	if about := s.Current().Description; word == "" && about != "" {
		return []string{about}
	}
	if word == "" {
		return nil
	}
	return s.candidates(word, " ")
}

// completeEdit completes an empty argument of /edit to the user's last message, for editing. It includes the message
// number, because another client may send a newer message meanwhile. Other words are completed like message text.
func completeEdit(s State, word string) []string {
	if own, ok := s.Current().ownMessage(); word == "" && ok {
		return []string{fmt.Sprintf("#%d %s", own.Seq, s.Current().Whole(own).Text())}
	}
	if word == "" {
		return nil
	}
	return s.candidates(word, " ")
}

// completeEmoji returns the distinct emoji whose :name: starts with word, shortest name first.
func completeEmoji(word string) (list []string) {
	codes := emoji.CodeMap()
	var names []string
	for name := range codes {
		if strings.HasPrefix(name, word) {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
	for _, name := range names {
		if symbol := strings.TrimSpace(codes[name]) + " "; !slices.Contains(list, symbol) {
			list = append(list, symbol)
		}
	}
	return list
}

// completeUser returns the active room's users whose names start with word. Recent authors come first, newest at the
// top and including those who have left, followed by the other participants in alphabetical order. A name at the
// start of a message gets a colon.
func (s State) completeUser(word string, first bool) (list []string) {
	r := s.Current()
	name, mention := strings.CutPrefix(word, "@")
	at, end := "", " "
	switch {
	case mention:
		at = "@"
	case first:
		end = ": "
	}
	seen := map[string]bool{s.User: true}
	add := func(u string) {
		if !seen[u] && strings.HasPrefix(u, name) {
			list = append(list, at+u+end)
		}
		seen[u] = true
	}
	for i := len(r.Lines) - 1; i >= max(0, len(r.Lines)-recentLines); i-- {
		if u := r.Lines[i].User; u != "" {
			add(u)
		}
	}
	for _, u := range r.People() {
		add(u)
	}
	return list
}

// emojiName matches a possible :name: code.
var emojiName = regexp.MustCompile(`:[^:\s("']+:`)

// Emoji replaces :name: codes with emoji where they are separate words outside code. Text such as a[1:x:2] and
// 12:30:45 is unchanged.
func Emoji(text string) string {
	if strings.Contains(text, "```") {
		return text
	}
	codes := emoji.CodeMap()
	var b strings.Builder
	done := 0 // end of the last replaced code; another may follow directly
	for _, m := range emojiName.FindAllStringIndex(text, -1) {
		from, to := m[0], m[1]
		symbol, ok := codes[text[from:to]]
		after, _ := utf8.DecodeRuneInString(text[to:])
		inCode := strings.Count(text[:from], "`")%2 == 1
		if ok && !inCode && !isWord(after) && (from == done || wordCanFollow(text[:from])) {
			b.WriteString(text[done:from] + strings.TrimSpace(symbol))
			done = to
		}
	}
	return b.String() + text[done:]
}

package command

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
)

// Complete completes the word before the cursor: a command after '/', a room after '#', an emoji after ':', and
// otherwise a user name. Repeated calls cycle through the candidates, forward if by is 1 and backward from the last
// if it is -1.
func Complete(s state.State, in lineedit.Input, by int) lineedit.Input {
	return in.Complete(by, func(before string) (int, []string) {
		word, list := Completions(s, before)
		return len(before) - len(word), list
	})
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

// candidates returns the completions of word, given the text before it. word must be lowercase, as all names are.
func candidates(s state.State, word, before string) []string {
	if slash, ok := strings.CutPrefix(strings.TrimSpace(before), "/"); ok {
		if command, ok := syntax.Lookup(slash); ok {
			if complete := handlers()[command.Name].complete; complete != nil { // word is the command's first argument.
				return complete(s, word)
			}
		}
	}
	if word == "" {
		return nil
	}
	switch first := before == ""; {
	case first && word[0] == '/':
		return completeCommand(s, word)
	case word[0] == '#':
		return completeRoom(s, s.Rooms, word, " ")
	case word[0] == ':' && len(word) > 1:
		return markup.CompleteEmoji(word)
	case word[0] == '@':
		return withAffixes("@", s.MatchUsers(usersAfter(s, before), word), " ")
	case isUserArgument(before):
		return withAffixes("", s.MatchUsers(s.KnownUsers(), word), " ")
	default:
		return completeUser(s, word, first)
	}
}

// usersAfter returns the users whose names can follow a text: all in a command's argument, and fewer in a message.
func usersAfter(s state.State, before string) []string {
	if isUserArgument(before) {
		return s.KnownUsers()
	}
	return s.UsersToMention()
}

// completeCommand returns the commands that start with word, which includes the slash. It returns aliases only if
// no standard name matches.
func completeCommand(s state.State, word string) (list []string) {
	var aliases []string
	for _, c := range s.Commands() {
		if strings.HasPrefix("/"+c.Name, word) {
			list = append(list, "/"+c.Name+" ")
		}
		for _, alias := range c.Also {
			if strings.HasPrefix("/"+alias, word) {
				aliases = append(aliases, "/"+alias+" ")
			}
		}
	}
	if len(list) == 0 {
		return aliases
	}
	return list
}

// completeRoom returns the titles of the rooms that start with word, each followed by end. They have a '#' if word
// does. A direct conversation or a group is returned under its full name and never has a '#'.
func completeRoom(s state.State, rooms []*state.Room, word, end string) (list []string) {
	sign := word[:len(word)-len(syntax.RoomName(word))]
	for _, r := range rooms {
		name := r.Name
		if !r.IsDirect() {
			name = sign + s.ShortName(name)
		}
		if strings.HasPrefix(name, word) {
			list = append(list, name+end)
		}
	}
	return list
}

// completeAnyRoom completes the name of any known room.
func completeAnyRoom(s state.State, word string) []string { return completeRoom(s, s.Rooms, word, "") }

// completeJoinedRoom completes the name of one of the user's rooms.
func completeJoinedRoom(s state.State, word string) []string {
	return completeRoom(s, s.UserRooms(), word, "")
}

// completeHashRoom is like completeJoinedRoom, but adds a leading '#' and a trailing space.
func completeHashRoom(s state.State, word string) []string {
	return completeRoom(s, s.UserRooms(), "#"+syntax.RoomName(word), " ")
}

// completeNotifyLevel completes the argument of /notify.
func completeNotifyLevel(_ state.State, word string) []string {
	levels := []string{state.NotifyAll, state.NotifyMentions, state.NotifyNone}
	return slices.DeleteFunc(levels, func(level string) bool { return !strings.HasPrefix(level, word) })
}

// completeTopic completes an empty argument of /topic to the current topic, for editing. Other words are completed
// like message text.
func completeTopic(s state.State, word string) []string {
	if about := s.Current().Description; word == "" && about != "" {
		return []string{about}
	}
	if word == "" {
		return nil
	}
	return candidates(s, word, " ")
}

// completeEdit completes an empty argument of /edit to the message that it would change. It includes the message
// number, because another client may send a newer message meanwhile. Other words are completed like message text.
func completeEdit(s state.State, word string) []string {
	if own, _ := s.EditTarget("edit"); word == "" && own.Seq != 0 {
		return []string{fmt.Sprintf("#%d %s", own.Seq, s.Current().Whole(own).Text())}
	}
	if word == "" {
		return nil
	}
	return candidates(s, word, " ")
}

// completeUser returns the active room's users whose usernames start with word. A name at the start of a message gets a
// colon.
func completeUser(s state.State, word string, first bool) []string {
	users := slices.DeleteFunc(s.RoomUsers(), func(user string) bool { return !strings.HasPrefix(user, word) })
	if first {
		return withAffixes("", users, ": ")
	}
	return withAffixes("", users, " ")
}

// withAffixes returns each of words between prefix and suffix.
func withAffixes(prefix string, words []string, suffix string) (list []string) {
	for _, word := range words {
		list = append(list, prefix+word+suffix)
	}
	return list
}

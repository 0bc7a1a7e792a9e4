package command

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/comms/textformat"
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

func isRoomWord(word string) bool {
	return strings.HasPrefix(word, "#") || strings.HasPrefix(word, "＃")
}

// touchingSign matches a word that ends in a mention or a room after text of a script without spaces. A full-width sign
// may follow any text, because addresses never have one.
var touchingSign = regexp.MustCompile(`(?:[^\x00-\x7f\p{Latin}]([@#])|([＠＃]))[^@#＠＃]*$`)

// wordStart returns the offset of the last word in text, which follows whitespace or opening punctuation, or begins
// with a touchingSign.
func wordStart(text string) int {
	word := text[strings.LastIndexAny(text, " \n")+1:]
	if m := touchingSign.FindStringSubmatchIndex(word); m != nil {
		word = word[max(m[2], m[4]):]
	}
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
	case isRoomWord(word):
		return completeRoom(s, s.Rooms, word, " ")
	case word[0] == ':' && len(word) > 1:
		return completeEmoji(word)
	case isMention(word):
		return completeMention(s, word, before)
	case isUserArgument(before):
		return withAffixes("", s.MatchUsers(s.KnownUsers(), word), " ")
	default:
		return completeUser(s, word, first)
	}
}

// completeEmoji returns the emoji that a word with a leading colon may mean. A second colon ends a name.
func completeEmoji(word string) []string {
	if !strings.HasSuffix(word, ":") {
		return withAffixes("", markup.SearchEmoji(word), " ")
	}
	return withAffixes("", strings.Fields(markup.EmojiWithPrefix(word)), " ")
}

// completeMention returns the users whom a word with an @ may mean, followed by the teams.
func completeMention(s state.State, word, before string) []string {
	name, _ := cutMention(word)
	sign := mentionSign(before)
	list := withAffixes(sign, s.MatchUsers(usersAfter(s, before), name), " ")
	if name == s.User && len(list) > 0 { // It is not offered otherwise, but must not be replaced by a longer name.
		list = slices.Insert(list, 0, sign+name+" ")
	}
	for _, team := range matchTeams(s, name) {
		completion := sign + team + " "
		switch {
		case isUserArgument(before), s.Current().IsDirect(), slices.Contains(list, completion):
		case team == name: // A complete name must not be replaced by a user's longer one.
			list = slices.Insert(list, 0, completion)
		default:
			list = append(list, completion)
		}
	}
	return list
}

// mentionSign returns what must precede a username for it to be a mention after a text: "@", with a space if required.
func mentionSign(before string) string {
	const probe = "probe"
	if before == "" || strings.HasSuffix(before, " ") || slices.Contains(textformat.AtNames(before+"@"+probe+" "), probe) {
		return "@"
	}
	if _, isOpenMarkup := strings.CutSuffix(strings.TrimRight(" "+before, "_*~`"), " "); isOpenMarkup {
		return "@"
	}
	return " @"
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
	for _, c := range syntax.MostUsefulFirst(s.Commands()) {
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

// completeRoom returns the names of the rooms that word begins or names, best first, each followed by end. They have a
// '#' if word does. A title is never inserted, because a link with it would not survive a rename.
// A direct conversation or a group is returned under its full name and never has a '#'.
func completeRoom(s state.State, rooms []*state.Room, word, end string) (list []string) {
	query, hasSign := state.NewRoomQuery(word), isRoomWord(word)
	rooms = slices.DeleteFunc(slices.Clone(rooms), func(r *state.Room) bool {
		return query.Match(r) == state.NoMatch || (hasSign && r.IsDirect())
	})
	slices.SortStableFunc(rooms, func(a, b *state.Room) int { return cmp.Compare(query.Match(b), query.Match(a)) })
	for _, r := range rooms {
		switch {
		case r.IsDirect():
			list = append(list, r.Name+end)
		case hasSign:
			list = append(list, "#"+s.ShortName(r.Name)+end)
		default:
			list = append(list, s.ShortName(r.Name)+end)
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
	return completeRoom(s, s.UserRooms(), "#"+word, " ")
}

// completeNotifyLevel completes the argument of /notify.
func completeNotifyLevel(_ state.State, word string) []string {
	levels := []string{state.NotifyAll, state.NotifyAlways, state.NotifyMentions, state.NotifyNone}
	return slices.DeleteFunc(levels, func(level string) bool { return !strings.HasPrefix(level, word) })
}

// completeTopic completes an empty argument of /topic to the current topic, for editing. Other words are completed
// like message text.
func completeTopic(s state.State, word string) []string {
	if about := s.Forecast().Current().Description; word == "" && about != "" {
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
	expected := s.Forecast()
	if own, refused := expected.EditTarget("edit"); word == "" && refused == "" {
		text := expected.Current().Whole(own).Text()
		if own.Seq > s.Current().Last {
			return []string{text}
		}
		return []string{fmt.Sprintf("#%d %s", own.Seq, text)}
	}
	if word == "" {
		return nil
	}
	return candidates(s, word, " ")
}

// completeUser returns the usernames of the active room's users whom word may mean; see State.MatchUsers. A name at the
// start of a message gets a colon.
func completeUser(s state.State, word string, first bool) []string {
	users := s.MatchUsers(s.RoomUsers(), word)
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

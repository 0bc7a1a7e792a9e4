package syntax

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

// Parsed is a parsed input line: either text to send or a command.
type Parsed struct {
	Command string // the command's Name; empty if Text is a message to send
	Args    string // everything after the command
	Room    string // room name or prefix in the arguments, if any
	Text    string // the text after the room, or the message text
}

// Parse reads a line of input. "//x" sends "/x", and a line that starts with a path such as /usr/bin is text. Any other
// unknown command is an error, so that a mistyped /dm is never posted to the room.
func Parse(line string) (Parsed, error) {
	if rest, ok := strings.CutPrefix(line, "//"); ok {
		return Parsed{Text: "/" + rest}, nil
	}
	rest, ok := strings.CutPrefix(line, "/")
	if !ok {
		return Parsed{Text: line}, nil
	}
	word, args, _ := strings.Cut(rest, " ")
	args = strings.TrimSpace(args)
	command, ok := Lookup(word)
	switch {
	case isPath(word):
		return Parsed{Text: line}, nil
	case !ok:
		return Parsed{}, fmt.Errorf("unknown command /%s; %s", word, unknownCommandHint(word))
	case command.Name == "me" && args == "":
		return Parsed{}, fmt.Errorf("/%s requires text, as in /me waves", command.Name)
	case command.Name == "me":
		return Parsed{Text: "/" + command.Name + " " + args}, nil
	}
	parsed := Parsed{Command: command.Name, Args: args}
	if command.split != nil {
		parsed.Room, parsed.Text = command.split(args)
	}
	return parsed, nil
}

// isPath reports whether the word after a leading slash continues a path, and does not start with a command.
func isPath(word string) bool {
	dir, _, isPath := strings.Cut(word, "/")
	_, isCommand := Lookup(dir)
	return isPath && !isCommand && !strings.Contains(dir, "\n")
}

// LooksLikeCommand reports whether text is a command, or is rejected as one and has a letter after its slash.
func LooksLikeCommand(text string) bool {
	line, err := Parse(text)
	return line.Command != "" || err != nil && strings.IndexFunc(text, unicode.IsLetter) == 1
}

// EscapePaste returns the input line that sends a pasted text unchanged. It doubles a leading slash if Parse would
// otherwise remove the slash or reject the text. The user is asked instead if the text looks like a command.
func EscapePaste(text string) string {
	if !strings.HasPrefix(text, "/") || strings.HasPrefix(text, "/me ") || LooksLikeCommand(text) {
		return text
	}
	if line, _ := Parse(text); line.Text == text {
		return text
	}
	return "/" + text
}

// ircHint explains the px equivalent of an IRC command. It returns "" for other words.
func ircHint(word string) string {
	switch word {
	case "nick":
		return "use /connect to change your username"
	case "kickban", "remove":
		return "/kick NAME removes a member from a private room, and /ban NAME keeps a user out of a public room"
	case "wii":
		return "/whois NAME shows whether a user is online"
	case "away", "back":
		return "/status TEXT says why you are away, and /status off removes it; /presence hide makes you appear offline"
	case "voice":
		return "/member NAME lets a user post in a restricted room"
	case "mode", "deop", "devoice":
		return "/owner NAME adds a room owner, and /speak sets who can post"
	case "notice":
		return "/dm NAME TEXT sends a direct message"
	case "disconnect", "reconnect":
		return "px reconnects automatically; /connect changes the username or server"
	case "timezone", "tz":
		return "/set timezone Europe/Berlin sets your time zone"
	case "clear":
		return "history cannot be cleared from the screen; /close hides the room"
	}
	return ""
}

// RoomName strips the optional '#' from a typed room name.
func RoomName(typed string) string { return strings.TrimPrefix(typed, "#") }

// roomOnly is the Command.split for a command that takes only a room. Room names are lowercase.
func roomOnly(args string) (room, text string) { return RoomName(strings.ToLower(args)), "" }

// roomAndText is the Command.split for a command that takes a room and then text.
func roomAndText(args string) (room, text string) {
	room, text, _ = strings.Cut(args, " ")
	return RoomName(room), strings.TrimSpace(text)
}

// hashRoomAndText is like roomAndText, but requires the '#', because otherwise the first word is a user name. It
// preserves leading spaces in the text.
func hashRoomAndText(args string) (room, text string) {
	if room, text, _ = strings.Cut(args, " "); strings.HasPrefix(room, "#") {
		return RoomName(strings.ToLower(room)), text
	}
	return "", ""
}

// namesAndRoom is the Command.split for a list of users that a #ROOM precedes or follows, as in "@eve to #design".
func namesAndRoom(args string) (room, names string) {
	isRoom := func(word string) bool {
		name, hasSign := strings.CutPrefix(word, "#")
		return hasSign && strings.ContainsFunc(name, unicode.IsLetter) && !strings.Contains(name, `"`)
	}
	if first, rest, _ := strings.Cut(args, " "); isRoom(first) {
		return RoomName(strings.ToLower(first)), strings.TrimSpace(rest)
	}
	if i := strings.LastIndex(args, " "); isRoom(args[i+1:]) {
		return RoomName(strings.ToLower(args[i+1:])), strings.TrimSuffix(strings.TrimSpace(args[:i+1]), " to")
	}
	return "", ""
}

// CutNumber splits a leading message number, as in "#1234 text", from a command's arguments. seq is 0 if there is
// none.
func CutNumber(args string) (seq uint64, text string) {
	first, text, _ := strings.Cut(args, " ")
	number, _ := strings.CutPrefix(first, "#")
	if seq, err := strconv.ParseUint(number, 10, 64); err == nil && number != first && seq <= comms.MaxSeq {
		return seq, strings.TrimSpace(text)
	}
	return 0, args
}

// Content returns typed text as a message's content, with :name: codes replaced by emoji. Text that is long or has
// newlines or tabs was probably pasted, and is left unchanged.
func Content(text string) string {
	text = textformat.NormalizeBreaks(text)
	if strings.ContainsAny(text, "\n\t") || len(text) > comms.MaxContent {
		return text
	}
	return markup.Emoji(text)
}

// TypedText returns the message text that an input line posts, or sets by editing.
func TypedText(typed string) string {
	line, err := Parse(typed)
	if err != nil {
		return ""
	}
	_, text := CutNumber(line.Args)
	if line.Command == "dm" && line.Room == "" { // A direct message: skip the recipient.
		_, text, _ = strings.Cut(line.Args, " ")
	}
	return Content(cmp.Or(line.Text, text))
}

package systemtest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/client/tui"
)

// This file generates what a user types into the terminal client, from the client's own key map.

// terminalKind is how much a terminal tells about its input.
type terminalKind int

const (
	plainTerminal terminalKind = iota // sends Alt as ESC
	kittyTerminal                     // has its own sequences for Esc and Alt
)

// keystroke is a key by its name in the key map, or some text.
type keystroke struct {
	key, text string
	terminal  terminalKind
}

func (k keystroke) String() string { return cmp.Or(k.key, strconv.Quote(k.text)) }

// asksForRoom reports whether a key or a command can lead to another room.
func (k keystroke) asksForRoom() bool {
	return regexp.MustCompile(`^(Alt-([KGAM/1-9]|Up|Down|Left|Right)|Ctrl-[NPS]|F3)$|/(dm|join|private|rooms)`).MatchString(k.key + k.text)
}

// keystrokes parses a sequence such as "hello|<Enter>".
func keystrokes(terminal terminalKind, sequence string) (all []keystroke) {
	for part := range strings.SplitSeq(sequence, "|") {
		if strings.HasPrefix(part, "<") {
			all = append(all, keystroke{key: part[1 : len(part)-1], terminal: terminal})
		} else if part != "" {
			all = append(all, keystroke{text: part, terminal: terminal})
		}
	}
	return all
}

// encode returns what the terminal sends.
func (k keystroke) encode() string {
	name, alt := strings.CutPrefix(k.key, "Alt-")
	name, ctrl := strings.CutPrefix(name, "Ctrl-")
	name, shift := strings.CutPrefix(name, "Shift-")
	modifiers := 1
	for bit, isDown := range []bool{shift, alt, ctrl} {
		if isDown {
			modifiers += 1 << bit
		}
	}
	special := map[string]string{
		"Up": "1A", "Down": "1B", "Right": "1C", "Left": "1D", "End": "1F", "Home": "1H", "Delete": "3~", "PgUp": "5~",
		"PgDn": "6~", "F1": "11~", "F3": "13~", "F7": "18~", "F8": "19~",
	}[name]
	controls := map[string]string{"Enter": "\r", "Tab": "\t", "Esc": "\x1b", "Backspace": "\x7f"}
	character := cmp.Or(controls[name], strings.ToLower(name))
	switch last := len(special) - 1; {
	case k.key == "":
		return k.text
	case k.key == "Shift-Tab":
		return "\x1b[Z"
	case special != "" && modifiers > 1:
		return fmt.Sprintf("\x1b[%s;%d%s", special[:last], modifiers, special[last:])
	case special != "" && special[last] == '~':
		return "\x1b[" + special
	case special != "":
		return "\x1bO" + special[last:]
	case len(character) != 1:
		panic("no encoding for the key " + k.key)
	case k.terminal == kittyTerminal && (modifiers > 1 || name == "Esc"):
		return fmt.Sprintf("\x1b[%d;%du", character[0], modifiers)
	case ctrl:
		return string(rune(character[0] & 0x1f))
	case alt:
		return "\x1b" + character
	}
	return character
}

// keyMap returns the keys of each action, and the actions that work over SSH, and neither end the client nor
// change the next key.
func keyMap() (keys map[string][]string, actions []string) {
	_, list, _ := strings.Cut(tui.SampleConfig(), "default keys:\n")
	list, _, _ = strings.Cut(list, "\n\n")
	keys = map[string][]string{}
	for line := range strings.Lines(list) {
		fields := strings.Fields(line)
		keys[fields[1]] = fields[2:]
		if !slices.Contains([]string{"quit", "interrupt", "suspend", "editor", "alt"}, fields[1]) {
			actions = append(actions, fields[1])
		}
	}
	return keys, actions
}

// generateKeystrokes strings phrases together. Uniformly random keys would rarely store anything.
func generateKeystrokes(random *rand.Rand) []keystroke {
	keys, actions := keyMap()
	pick := func(list ...string) string { return list[random.IntN(len(list))] }
	var sequence string
	for range 3 {
		sequence += pick(
			"{any}", "{any}{any}", "{word}{any}", "{word}{any}{any}", "{word}{send}{any}", "{word}{delete-left}",
			"{palette}{query}{move}{send}", "{palette}{query}{move}{send}", "{palette}{query}{clear}",
			"/dm {name}{send}", "/join {room}{send}{any}", "/private {word}{send}/invite {name}{complete}{send}",
			"@{name}{complete}", "/dm {name}{complete}", "/edit ", "/reply ", "{history-older}",
			"/rooms{send}{room}{move}{send}", "@tea{complete}", "/status {word}{send}",
			"{choose-older}{send}", "{choose-older}{choose-older}{any}", "{choose-older}{thread}",
			"{paste}", "{word}{left}{left}{line-start}{paste}{line-end}", "@{name}{complete}{paste}", "{word}{send}/delete{send}",
			"{word}{send}/edit {word}{send}/edit ", "{word}{send}{choose-older}{send}{word}{send}{choose-older}{send}{word-left}",
			"{next-room}{choose-older}{send}", "{find}"+pick("coffee", "welcome", "morning")+"{move}{send}",
		) + "{word}{send}"
	}
	words := 10
	sequence = regexp.MustCompile(`\{.*?\}`).ReplaceAllStringFunc(sequence, func(field string) string {
		switch action := strings.Trim(field, "{}"); action {
		case "word":
			words++
			return fmt.Sprintf("|%s%d|", pick("apple", "olive", "pear", "quince", "vanilla"), words)
		case "paste":
			words++
			return fmt.Sprintf("|\x1b[200~pear%d%s\x1b[201~|", words, pick(" ", "\rand "))
		case "name":
			return pick("alex", "aw", "bob", "pn7", "ps42", "Priya")
		case "room":
			return pick("tea", "team", "general", "tee")
		case "query":
			return pick("alex", "wong", "bob", "priya", "ps42", "te", "team", "gen")
		case "move":
			return pick("", "", "|<Down>|", "|<Down>|<Down>|")
		case "any":
			return "|<" + pick(keys[pick(actions...)]...) + ">|"
		default:
			return "|<" + pick(keys[action]...) + ">|"
		}
	})
	return keystrokes(terminalKind(random.IntN(2)), sequence)
}

// storesAfterChoice reports whether a word is stored that was typed after a key that chooses or edits.
func storesAfterChoice(steps []pacedStep[keystroke], stored []storedItem) bool {
	choosesOrEdits := regexp.MustCompile(`^(Alt-[KGA1-9]|Ctrl-[NPSWUT]|F3|Tab|(Shift-|Alt-)?Up|Backspace)$`).MatchString
	first := slices.IndexFunc(steps, func(s pacedStep[keystroke]) bool { return choosesOrEdits(s.step.key) })
	return first >= 0 && slices.ContainsFunc(steps[first:], func(s pacedStep[keystroke]) bool {
		return isStoredWord(s.step.text, stored)
	})
}

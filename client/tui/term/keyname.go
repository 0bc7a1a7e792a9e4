package term

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/gdamore/tcell/v2"
)

// KeyName returns the name of a key as used in the help and the configuration, or "" for an ordinary character.
func KeyName(e *tcell.EventKey) string {
	key, mods := e.Key(), e.Modifiers()
	name, special := SpecialKeys[key]
	if key != tcell.KeyRune && mods&tcell.ModMeta != 0 { // some terminals report Alt as Meta
		mods |= tcell.ModAlt
	}
	switch {
	case key == tcell.KeyRune:
		return runeName(e.Rune(), mods)
	case key == tcell.KeyBacktab: // its name already includes Shift
		mods &^= tcell.ModShift
	case special && key < tcell.KeyRune: // sent as a control character, which implies Ctrl
		mods &^= tcell.ModCtrl
	case special:
	case key >= tcell.KeyCtrlA && key <= tcell.KeyCtrlZ:
		name, mods = "Ctrl-"+string(rune('A'+key-tcell.KeyCtrlA)), mods&tcell.ModAlt
	case key >= tcell.KeyF1 && key <= tcell.KeyF12:
		name, mods = fmt.Sprintf("F%d", key-tcell.KeyF1+1), mods&tcell.ModAlt
	default:
		name = "?"
	}
	return withModifiers(mods, name)
}

// SpecialKeys names the keys that do not produce a character. It must not be modified.
var SpecialKeys = map[tcell.Key]string{
	tcell.KeyEnter: "Enter", tcell.KeyTab: "Tab", tcell.KeyBacktab: "Shift-Tab", tcell.KeyEscape: "Esc",
	tcell.KeyBackspace: "Backspace", tcell.KeyBackspace2: "Backspace", tcell.KeyDelete: "Delete", tcell.KeyInsert: "Insert",
	tcell.KeyUp: "Up", tcell.KeyDown: "Down", tcell.KeyLeft: "Left", tcell.KeyRight: "Right",
	tcell.KeyHome: "Home", tcell.KeyEnd: "End", tcell.KeyPgUp: "PgUp", tcell.KeyPgDn: "PgDn", tcell.KeyCtrlUnderscore: "Ctrl-_",
}

// runeName implements KeyName for character keys.
func runeName(r rune, mods tcell.ModMask) string {
	alt, ctrl := mods&tcell.ModAlt != 0, mods&tcell.ModCtrl != 0
	name := strings.ToUpper(string(r))
	switch {
	case mods&(tcell.ModAlt|tcell.ModCtrl|tcell.ModMeta) == 0:
		return ""
	case alt && ctrl && (r == 'm' || r == 'j'): // Alt-Enter, which most terminals send as ESC and a carriage return
		return "Alt-Enter"
	case alt && ctrl && r == 'h':
		return "Alt-Backspace"
	case ctrl && !alt && strings.ContainsRune("_-/", r): // many terminals send the same byte for Ctrl-_, Ctrl-- and Ctrl-/
		return "Ctrl-_"
	case mods&tcell.ModMeta != 0:
		name = "Meta-" + name
	}
	if !ctrl { // the character already reflects Shift
		mods &^= tcell.ModShift
	}
	return withModifiers(mods, name)
}

// withModifiers prefixes a key name with its modifiers.
func withModifiers(mods tcell.ModMask, name string) string {
	for _, m := range slices.Backward(modifiers) {
		if mods&m.mod != 0 {
			name = m.name + name
		}
	}
	return name
}

// modifiers lists the modifier keys in the order in which they appear in key names.
var modifiers = []struct {
	name string
	mod  tcell.ModMask
}{{"Alt-", tcell.ModAlt}, {"Ctrl-", tcell.ModCtrl}, {"Shift-", tcell.ModShift}}

// SentAs returns what KeyName reports when the user presses the key that a configuration calls name. The result differs
// from name if px cannot distinguish the key from another, and is "" if no such key exists. Ctrl-I keeps its name,
// because some terminals distinguish it from Tab.
func SentAs(name string) string {
	rest, mods := name, tcell.ModNone
	for _, m := range modifiers {
		if after, ok := strings.CutPrefix(rest, m.name); ok {
			rest, mods = after, mods|m.mod
		}
	}
	for key, special := range SpecialKeys {
		if rest == special || name == special {
			return KeyName(tcell.NewEventKey(key, 0, mods))
		}
	}
	var n int
	if _, err := fmt.Sscanf(rest, "F%d", &n); err == nil && n >= 1 && n <= 12 && len(rest) <= 3 {
		return KeyName(tcell.NewEventKey(tcell.KeyF1+tcell.Key(n-1), 0, mods))
	}
	if r := []rune(rest); len(r) == 1 {
		return KeyName(tcell.NewEventKey(tcell.KeyRune, unicode.ToLower(r[0]), mods))
	}
	return ""
}

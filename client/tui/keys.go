package tui

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/profile"
)

// bindings maps keys, by the names that keyName gives them, to actions.
type bindings map[string]action

// bind returns the default bindings with the configuration's overrides, which map a key to an action name or "none".
// It skips invalid overrides; the error names the first one and its position in the file.
func bind(c profile.Config) (b bindings, wrong error) {
	b = bindings{}
	names := map[string]action{}
	for _, act := range actions() {
		names[act.name] = act
		for _, k := range act.keys {
			b[k] = act
		}
	}
	for _, key := range slices.Sorted(maps.Keys(c.Keys)) {
		refuse := func(format string, args ...any) {
			wrong = cmp.Or(wrong, fmt.Errorf("%s: %w", c.Where("keys", key), fmt.Errorf(format, args...)))
		}
		act, ok := names[c.Keys[key]]
		key := latinName(key)
		switch sent := sentAs(key); {
		case sent == "":
			refuse("%q is no key: write it as Alt-K, Ctrl-N, F5, PgUp, Alt-Enter", key)
		case sent != key:
			refuse("%q is the same key as %s here: bind that", key, sent)
		case c.Keys[key] == "none":
			delete(b, key)
		case !ok:
			refuse("%q: there is no action %q; px client --print-config lists them", key, c.Keys[key])
		default:
			b[key] = act
		}
	}
	return b, wrong
}

// remove unbinds the named actions.
func (b bindings) remove(actions ...string) {
	maps.DeleteFunc(b, func(_ string, act action) bool { return slices.Contains(actions, act.name) })
}

// CheckKeys returns an error for the first invalid binding in a configuration, with its position in the file.
func CheckKeys(c profile.Config) error {
	_, err := bind(c)
	return err
}

// keyOf returns the first key of an action, "" if none is bound to it.
func (a *app) keyOf(name string) string {
	if a.firstKeys == nil { // cached, because every frame needs it
		a.firstKeys = map[string]string{}
		for _, act := range actions() {
			a.firstKeys[act.name] = cmp.Or(a.keys.keysOf(act)...)
		}
	}
	return a.firstKeys[name]
}

// SampleConfig returns the commented sample configuration, including all action names.
func SampleConfig() string {
	var names strings.Builder
	names.WriteString("\n# Actions and the keys they have:\n")
	for _, act := range actions() {
		fmt.Fprintf(&names, "# %-16s %s\n", act.name, strings.Join(act.keys, " "))
	}
	return strings.Replace(profile.Sample, "\n# Other users", names.String()+"\n# Other users", 1)
}

// keysOf returns the keys that are bound to an action, the default ones first.
func (b bindings) keysOf(act action) []string {
	var keys []string
	for _, k := range act.keys {
		if b[k].name == act.name {
			keys = append(keys, k)
		}
	}
	var own []string
	for k, bound := range b {
		if bound.name == act.name && !slices.Contains(keys, k) {
			own = append(own, k)
		}
	}
	slices.Sort(own)
	return append(keys, own...)
}

// specialKeys names the keys that do not produce a character.
var specialKeys = map[tcell.Key]string{
	tcell.KeyEnter: "Enter", tcell.KeyTab: "Tab", tcell.KeyBacktab: "Shift-Tab", tcell.KeyEscape: "Esc",
	tcell.KeyBackspace: "Backspace", tcell.KeyBackspace2: "Backspace", tcell.KeyDelete: "Delete", tcell.KeyInsert: "Insert",
	tcell.KeyUp: "Up", tcell.KeyDown: "Down", tcell.KeyLeft: "Left", tcell.KeyRight: "Right",
	tcell.KeyHome: "Home", tcell.KeyEnd: "End", tcell.KeyPgUp: "PgUp", tcell.KeyPgDn: "PgDn", tcell.KeyCtrlUnderscore: "Ctrl-_",
}

// modifiers lists the modifier keys in the order in which they appear in key names.
var modifiers = []struct {
	name string
	mod  tcell.ModMask
}{{"Alt-", tcell.ModAlt}, {"Ctrl-", tcell.ModCtrl}, {"Shift-", tcell.ModShift}}

// withModifiers prefixes a key name with its modifiers.
func withModifiers(mods tcell.ModMask, name string) string {
	for _, m := range slices.Backward(modifiers) {
		if mods&m.mod != 0 {
			name = m.name + name
		}
	}
	return name
}

// keyName returns the name of a key as used in the help and the configuration, or "" for an ordinary character.
func keyName(e *tcell.EventKey) string {
	key, mods := e.Key(), e.Modifiers()
	name, special := specialKeys[key]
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

// runeName implements keyName for character keys.
func runeName(r rune, mods tcell.ModMask) string {
	alt, ctrl := mods&tcell.ModAlt != 0, mods&tcell.ModCtrl != 0
	name := strings.ToUpper(string(r))
	switch {
	case mods&(tcell.ModAlt|tcell.ModCtrl|tcell.ModMeta) == 0:
		return ""
	case alt && ctrl && (r == 'm' || r == 'j'): // ESC and a carriage return, as most terminals send it
		return "Alt-Enter"
	case alt && ctrl && r == 'h':
		return "Alt-Backspace"
	case ctrl && !alt && strings.ContainsRune("_-/", r): // many terminals send the same byte for all three
		return "Ctrl-_"
	case mods&tcell.ModMeta != 0:
		name = "Meta-" + name
	}
	if !ctrl { // the character already reflects Shift
		mods &^= tcell.ModShift
	}
	return withModifiers(mods, name)
}

// find returns the action of a key. An unbound special key with Shift falls back to the unshifted key.
func (b bindings) find(e *tcell.EventKey) (act action, ok bool) {
	name := keyName(e)
	act, ok = b[name]
	if _, special := specialKeys[e.Key()]; !ok && special && e.Key() != tcell.KeyBacktab {
		act, ok = b[strings.Replace(name, "Shift-", "", 1)]
	}
	return act, ok
}

// sentAs returns the keyName that the key named in a configuration produces. The result differs from name if px
// cannot distinguish the key from another, and is "" if no such key exists. Ctrl-I keeps its name, because some
// terminals distinguish it from Tab.
func sentAs(name string) string {
	rest, mods := name, tcell.ModNone
	for _, m := range modifiers {
		if after, ok := strings.CutPrefix(rest, m.name); ok {
			rest, mods = after, mods|m.mod
		}
	}
	for key, special := range specialKeys {
		if rest == special || name == special {
			return keyName(tcell.NewEventKey(key, 0, mods))
		}
	}
	var n int
	if _, err := fmt.Sscanf(rest, "F%d", &n); err == nil && n >= 1 && n <= 12 && len(rest) <= 3 {
		return keyName(tcell.NewEventKey(tcell.KeyF1+tcell.Key(n-1), 0, mods))
	}
	if r := []rune(rest); len(r) == 1 {
		return keyName(tcell.NewEventKey(tcell.KeyRune, unicode.ToLower(r[0]), mods))
	}
	return ""
}

package tui

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/profile"
	"positivity-exchange/client/tui/term"
)

// bindings maps keys, by the names that KeyName gives them, to actions.
// The default keys are listed with the actions, in key_actions.go.
type bindings map[string]action

// newBindings returns the default bindings with the configuration's overrides, which map a key to an action name or
// "none". It skips invalid overrides; the error names the first one and its position in the file.
func newBindings(c profile.Config) (b bindings, firstErr error) {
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
			firstErr = cmp.Or(firstErr, fmt.Errorf("%s: %w", c.Where("keys", key), fmt.Errorf(format, args...)))
		}
		name := c.Keys[key]
		act, ok := names[name]
		key := term.LatinName(key)
		switch sent := term.SentAs(key); {
		case sent == "":
			refuse("unknown key %q: use a name such as Alt-K, Ctrl-N, F5, PgUp or Alt-Enter", key)
		case sent != key:
			refuse("terminals send %q as %s: bind %[2]s instead", key, sent)
		case name == "none":
			delete(b, key)
		case !ok:
			refuse("%q: unknown action %q; px client --print-config lists all actions", key, name)
		default:
			b[key] = act
		}
	}
	return b, firstErr
}

// remove unbinds the named actions.
func (b bindings) remove(actions ...string) {
	maps.DeleteFunc(b, func(_ string, act action) bool { return slices.Contains(actions, act.name) })
}

// CheckKeys returns an error for the first invalid binding in a configuration, with its position in the file.
func CheckKeys(c profile.Config) error {
	_, err := newBindings(c)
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
	names.WriteString("\n# Actions and their default keys:\n")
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
	var custom []string
	for k, bound := range b {
		if bound.name == act.name && !slices.Contains(keys, k) {
			custom = append(custom, k)
		}
	}
	slices.Sort(custom)
	return append(keys, custom...)
}

// find returns the action of a key. An unbound special key with Shift falls back to the unshifted key.
func (b bindings) find(e *tcell.EventKey) (act action, ok bool) {
	name := term.KeyName(e)
	act, ok = b[name]
	if _, special := term.SpecialKeys[e.Key()]; !ok && special && e.Key() != tcell.KeyBacktab {
		act, ok = b[strings.Replace(name, "Shift-", "", 1)]
	}
	return act, ok
}

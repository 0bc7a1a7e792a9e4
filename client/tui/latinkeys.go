package tui

import (
	"bytes"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/gdamore/tcell/v2"
)

// Keyboards of Russians, Greeks and many others have the letters of another script, and terminals name the
// letter. With Ctrl or Alt people mean the key, wherever they are used to find it: so px takes it for the
// Latin letter at its place. Terminals that speak kitty's protocol tell that letter, if they are asked.
// For the others, latinKeys has the common layouts.

const (
	// The screen's library asks with the first sequence that keys be told apart; the second asks besides for
	// their places (https://sw.kovidgoyal.net/kitty/keyboard-protocol).
	askForKeys, askForPlaces = "\x1b[>1u", "\x1b[>5u"

	keyShift, keyAlt, keyCtrl, keyMeta = 1, 2, 4, 8 // modifiers in these sequences, where 1 is added
)

// Write is what the screen library writes to the terminal with.
func (k *keyboard) Write(b []byte) (int, error) {
	return k.Tty.Write(bytes.ReplaceAll(b, []byte(askForKeys), []byte(askForPlaces)))
}

// namedKey matches a key as the library does not understand it: in kitty's protocol with its letter, the
// one that it has with Shift, the one at its place, and modifiers; in xterm's with modifiers and letter; as
// ESC and a letter that is not ASCII.
var namedKey = regexp.MustCompile(`\x1b(?:\[(\d+):(\d*)(?::(\d*))?(?:;(\d*))?[\d:;]*u|\[27;(\d+);(\d+)~|([\x{80}-\x{fffc}\x{10000}-\x{10ffff}]))`)

// nameKeys writes keys that were read in the one form that the library understands, and those of other
// scripts by the Latin letter at their place, if the terminal tells it.
func nameKeys(read []byte) []byte {
	return namedKey.ReplaceAllFunc(read, func(key []byte) []byte {
		m := namedKey.FindSubmatch(key)
		number := func(i int) int { n, _ := strconv.Atoi(string(m[i])); return n } //nolint:errcheck // 0 is what a missing number means
		letter, mods := rune(number(1)), max(number(4), 1)-1
		switch shifted, place := rune(number(2)), rune(number(3)); {
		case len(m[7]) > 0:
			letter, mods = []rune(string(m[7]))[0], keyAlt
		case number(6) > 0:
			if letter, mods = rune(number(6)), number(5)-1; mods&keyMeta != 0 { // as xterm calls Alt
				mods = mods&^keyMeta | keyAlt
			}
		case mods&keyShift != 0 && shifted > 0 && !unicode.IsLetter(shifted): // as Alt-> on most keyboards
			letter = shifted
		case place > 0 && isForeign(letter):
			letter = place
		}
		return fmt.Appendf(nil, "\x1b[%d;%du", letter, mods+1)
	})
}

// isForeign reports whether a character is a letter of another script than Latin.
func isForeign(r rune) bool { return unicode.IsLetter(r) && !unicode.Is(unicode.Latin, r) }

// onLatinKeys returns a key with Ctrl or Alt as the Latin one at its place, if it has a letter of another
// script.
func onLatinKeys(e *tcell.EventKey) *tcell.EventKey {
	if e.Key() != tcell.KeyRune || e.Modifiers()&(tcell.ModAlt|tcell.ModCtrl) == 0 || e.Rune() < 0x80 {
		return e
	}
	const latin = "qwertyuiopasdfghjklzxcvbnm"
	for _, layout := range []string{
		"йцукенгшщзфывапролдячсмить", // Russian, and most others of the former Soviet Union
		"        ў  і", // what Belarusian and Ukrainian have in addition
		" ςερτυθιοπασδφγηξκλζχψωβνμ", // Greek
		"  קראטוןםפשדגכעיחלךזסבהנמצ", // Hebrew
		"ضصثقفغعهخحشسيبلاتنمئءؤرﻻىة", // Arabic
		"ضصثقفغعهخحشسیبلاتنمظطزرذدپ", // Persian
		"ქწერტყუიოპასდფგჰჯკლზხცვბნმ", // Georgian
		"ճփբսմուկըթջվգեանիտհժդչյզլք", // Armenian
		"ๆไำพะัีรนยฟหกดเ้่าสผปแอิืท", // Thai
	} {
		place := 0
		for _, letter := range layout {
			if letter == unicode.ToLower(e.Rune()) {
				return tcell.NewEventKey(tcell.KeyRune, rune(latin[place]), e.Modifiers())
			}
			place++
		}
	}
	return e
}

// latinName returns the name of a key in a configuration with the Latin letter at its place.
func latinName(name string) string {
	letter := []rune(name)
	if last := len(letter) - 1; last > 0 && isForeign(letter[last]) {
		e := onLatinKeys(tcell.NewEventKey(tcell.KeyRune, letter[last], tcell.ModAlt))
		return strings.TrimSuffix(name, string(letter[last])) + strings.ToUpper(string(e.Rune()))
	}
	return name
}

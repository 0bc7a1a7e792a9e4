package term

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/gdamore/tcell/v2"
)

// This file makes Ctrl and Alt shortcuts work on non-Latin keyboard layouts, by mapping a letter to the Latin letter
// on the same physical key. Terminals that implement the kitty keyboard protocol report that letter on request. For
// other terminals, ToLatinKey has tables of the common layouts.

const (
	// tcell sends the first sequence to request unambiguous key codes. The second also requests base layout keys
	// (https://sw.kovidgoyal.net/kitty/keyboard-protocol).
	askForKeys, askForBaseKeys = "\x1b[>1u", "\x1b[>5u"

	keyShift, keyAlt, keyCtrl, keyMeta = 1, 2, 4, 8 // modifier bits; the sequences send their sum plus 1
)

// namedKey matches the key encodings that tcell does not understand: kitty's, with key, shifted key, base layout key
// and modifiers; xterm's, with modifiers and key; and ESC followed by a non-ASCII character.
var namedKey = regexp.MustCompile(`\x1b(?:\[(\d+):(\d*)(?::(\d*))?(?:;(\d*))?[\d:;]*u|\[27;(\d+);(\d+)~|([\x{80}-\x{fffc}\x{10000}-\x{10ffff}]))`)

// normalizeKeys rewrites keys to the encoding that tcell understands. It replaces a non-Latin letter with its base
// layout key if the terminal reports one.
func normalizeKeys(read []byte) []byte {
	return namedKey.ReplaceAllFunc(read, func(key []byte) []byte {
		m := namedKey.FindSubmatch(key)
		number := func(i int) int { n, _ := strconv.Atoi(string(m[i])); return n } // A missing parameter means 0.
		letter, mods := rune(number(1)), max(number(4), 1)-1
		switch shifted, place := rune(number(2)), rune(number(3)); {
		case len(m[7]) > 0:
			letter, mods = []rune(string(m[7]))[0], keyAlt
		case number(6) > 0:
			if letter, mods = rune(number(6)), number(5)-1; mods&keyMeta != 0 { // xterm reports Alt as Meta
				mods = mods&^keyMeta | keyAlt
			}
		case mods&keyShift != 0 && shifted > 0 && !unicode.IsLetter(shifted): // for example Alt-> on most keyboards
			letter = shifted
		case place > 0 && isNonLatin(letter):
			letter = place
		}
		return fmt.Appendf(nil, "\x1b[%d;%du", letter, mods+1)
	})
}

// isNonLatin reports whether r is a letter of a non-Latin script.
func isNonLatin(r rune) bool { return unicode.IsLetter(r) && !unicode.Is(unicode.Latin, r) }

// ToLatinKey maps a non-Latin letter pressed with Ctrl or Alt to the Latin letter on the same key.
func ToLatinKey(e *tcell.EventKey) *tcell.EventKey {
	if e.Key() != tcell.KeyRune || e.Modifiers()&(tcell.ModAlt|tcell.ModCtrl) == 0 || e.Rune() < 0x80 {
		return e
	}
	const latin = "qwertyuiopasdfghjklzxcvbnm"
	for _, layout := range []string{
		"йцукенгшщзфывапролдячсмить", // Russian, and most others of the former Soviet Union
		"        ў  і", // additional Belarusian and Ukrainian letters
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

// LatinName replaces a non-Latin letter in a configured key name with the Latin letter on the same key.
func LatinName(name string) string {
	letter := []rune(name)
	if last := len(letter) - 1; last > 0 && isNonLatin(letter[last]) {
		e := ToLatinKey(tcell.NewEventKey(tcell.KeyRune, letter[last], tcell.ModAlt))
		return strings.TrimSuffix(name, string(letter[last])) + strings.ToUpper(string(e.Rune()))
	}
	return name
}

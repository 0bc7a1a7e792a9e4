package syntax

import (
	"regexp"
	"strings"
)

// unknownCommandHint returns what to do instead of using the unknown command word.
func unknownCommandHint(word string) string {
	word = strings.ToLower(word)
	if hint := ircHint(word); hint != "" {
		return hint
	}
	if name := nearest(word); name != "" {
		return "did you mean /" + name + "?"
	}
	return "/help lists commands; start with // to send a message that begins with a slash"
}

// nearest returns the name of the command that word most likely means, or "" if none is similar. word may be a name or
// an alias with one typing error (two if it is long), or the start of one. Of equally similar spellings, names win over
// aliases, and then the first in help order.
func nearest(word string) (name string) {
	limit := min(len(word)/3, 2)
	best := limit + 1
	consider := func(spelling, command string) {
		if len(word) > len(spelling)+limit {
			return
		}
		distance := EditDistance(word, spelling)
		if strings.HasPrefix(spelling, word) && limit > 0 {
			distance = min(distance, 1)
		}
		if distance < best {
			name, best = command, distance
		}
	}
	for _, c := range Commands() {
		consider(c.Name, c.Name)
	}
	for _, c := range Commands() {
		for _, alias := range c.Also {
			consider(alias, c.Name)
		}
	}
	return name
}

// EditDistance returns how many insertions, deletions, substitutions and swaps of adjacent bytes turn a into b.
func EditDistance(a, b string) int {
	d := make([][]int, len(a)+1) // d[i][j] is the distance between a[:i] and b[:j]
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			switch {
			case i == 0 || j == 0:
				d[i][j] = i + j
			case a[i-1] == b[j-1]:
				d[i][j] = d[i-1][j-1]
			case i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1]:
				d[i][j] = 1 + min(d[i-1][j], d[i][j-1], d[i-2][j-2])
			default:
				d[i][j] = 1 + min(d[i-1][j], d[i][j-1], d[i-1][j-1])
			}
		}
	}
	return d[len(a)][len(b)]
}

var plainShellWord = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// ShellQuote quotes a word of a suggested px command for a POSIX shell, if necessary.
func ShellQuote(word string) string {
	if plainShellWord.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

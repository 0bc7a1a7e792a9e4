package textfile

import "unicode/utf8"

// Shorten cuts a longer text to at most limit bytes, which include the mark that it appends. It does not split a
// character, and returns "" if nothing but the mark would be left.
func Shorten(text string, limit int, mark string) string {
	if len(text) <= limit {
		return text
	}
	end := max(0, limit-len(mark))
	for end > 0 && !utf8.RuneStart(text[end]) {
		end--
	}
	if end == 0 {
		return ""
	}
	return text[:end] + mark
}

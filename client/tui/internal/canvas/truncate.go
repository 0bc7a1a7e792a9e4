package canvas

import (
	"slices"
	"strings"

	"positivity-exchange/comms/displayname"
)

const externalMark, shortExternalMark = " " + displayname.ExternalMark, " [ext]"

// FitMark abbreviates the mark of an external user if it does not fit into width columns together with the name.
func FitMark(mark, name string, width int) string {
	if mark == externalMark && TextWidth(name+mark) > width {
		return shortExternalMark
	}
	return mark
}

// Shorten cuts text to width columns, with an ellipsis if it was longer. It keeps the mark that ends an external
// user's name.
func Shorten(text string, width int) string {
	if TextWidth(text) <= width {
		return text
	}
	if name, isMarked := strings.CutSuffix(text, externalMark); isMarked && width > len(shortExternalMark) {
		mark := FitMark(externalMark, name, width)
		return Shorten(name, width-len(mark)) + mark
	}
	end, used := 0, 0
	for cluster, columns := range Clusters(text) {
		if used += columns; used >= width {
			break
		}
		end += len(cluster)
	}
	return text[:end] + "…"
}

// FirstRows returns at most limit of the rows of a wrapped text. If there were more, the last ends in an ellipsis, for which
// Put makes space.
func FirstRows(rows []string, limit int) []string {
	if len(rows) <= limit || limit < 1 {
		return rows[:max(0, min(len(rows), limit))]
	}
	return append(rows[:limit-1:limit-1], rows[limit-1]+"…")
}

// ShortNames maps each name to a form of at most width columns. Names that would collide if truncated are shortened
// in the middle instead: build-…-east and build-…-west.
func ShortNames(names []string, width int) map[string]string {
	shown := make(map[string]string, len(names))
	alike := map[string][]string{} // full names by truncated form
	for _, name := range names {
		if _, again := shown[name]; !again {
			short := Shorten(name, width)
			shown[name] = short
			alike[short] = append(alike[short], name)
		}
	}
	for _, same := range alike {
		if len(same) > 1 {
			disambiguate(same, width, shown)
		}
	}
	return shown
}

// disambiguate stores distinct short forms of names in the map shown. If replacing the middle of each name with an
// ellipsis does not make them distinct, it drops their common prefix.
func disambiguate(names []string, width int, shown map[string]string) {
	differ := func(cut func(name string) string) bool {
		looks := map[string]bool{}
		for _, name := range names {
			shown[name] = cut(name)
			looks[shown[name]] = true
		}
		return len(looks) == len(names)
	}
	for tail := (width - 1) / 2; tail < width; tail++ {
		if differ(func(name string) string { return cutMiddle(name, width-1-tail, tail) }) {
			return
		}
	}
	common := commonPrefixLen(names)
	differ(func(name string) string { return "…" + Shorten(name[min(common, len(name)):], width-1) })
}

// cutMiddle keeps the first head and the last tail columns of a wider text, with an ellipsis between them.
func cutMiddle(text string, head, tail int) string {
	before, after := "", text
	for cluster, columns := range Clusters(text) {
		if TextWidth(before)+columns > head {
			break
		}
		before += cluster
	}
	for cluster := range Clusters(text) {
		if TextWidth(after) <= tail {
			break
		}
		after = after[len(cluster):]
	}
	return before + "…" + after
}

// commonPrefixLen returns the length of the texts' common prefix in bytes.
func commonPrefixLen(texts []string) int {
	first := slices.Min(texts)
	last := slices.Max(texts) // all other texts sort between first and last
	n := 0
	for i, r := range first {
		if !strings.HasPrefix(last[i:], string(r)) {
			break
		}
		n = i + len(string(r))
	}
	return n
}

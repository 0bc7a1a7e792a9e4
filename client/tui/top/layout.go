package top

import (
	"fmt"
	"slices"
)

// minHeightForGaps is the smallest screen height at which sections are separated by an empty row.
const minHeightForGaps = 32

// layout arranges sections in at most height rows. It scrolls to the selected row and highlights it.
func layout(sections []section, selected string, width, height int) (lines []line) {
	gap := 0
	if height >= minHeightForGaps {
		gap = 1
	}
	for i, share := range allocateRows(sections, height, gap) {
		s := sections[i]
		if share == 0 {
			continue
		}
		if gap > 0 {
			lines = append(lines, nil)
		}
		at := slices.IndexFunc(s.rows, func(r row) bool { return r.id != "" && r.id == selected })
		from := max(0, min(at-share/2, len(s.rows)-share))
		if s.heading != nil {
			lines = append(lines, headingOf(s, len(s.rows)-share, width))
		}
		for j, r := range s.rows[from : from+share] {
			if from+j == at {
				r.line = reversed(r.line, width)
			}
			lines = append(lines, r.line.cut(width))
		}
	}
	return lines
}

// allocateRows returns how many rows each section shows. Every section gets one row, then priority sections grow to
// at most a third of the height, and the remaining rows are dealt out in turn.
func allocateRows(sections []section, height, gap int) []int {
	rows, left := make([]int, len(sections)), height
	deal := func(until int, to func(section) bool) {
		for dealt := true; dealt; {
			dealt = false
			for i, s := range sections {
				cost := 1
				if rows[i] == 0 {
					cost += gap + min(1, len(s.heading))
				}
				if rows[i] < min(until, len(s.rows)) && cost <= left && to(s) {
					rows[i], left, dealt = rows[i]+1, left-cost, true
				}
			}
		}
	}
	all := func(section) bool { return true }
	deal(1, all)
	deal(height/3, func(s section) bool { return s.priority })
	deal(height, all)
	return rows
}

// headingOf returns a section's underlined heading, with the number of hidden rows.
func headingOf(s section, hidden, width int) (heading line) {
	var more span
	if hidden > 0 {
		more = dim(fmt.Sprintf(" +%d", hidden))
	}
	titles := s.heading.cut(width - more.width())
	for _, part := range append(slices.Clone(titles), blanks(width-titles.width()-more.width()), more) {
		heading = append(heading, span{part.text, part.style.Underline(true)})
	}
	return heading.cut(width)
}

// reversed returns a line in reverse video, padded to width, for the selected row.
func reversed(l line, width int) (selected line) {
	for _, s := range append(slices.Clone(l), blanks(width-l.width())) {
		selected = append(selected, span{s.text, s.style.Dim(false).Reverse(true)})
	}
	return selected
}

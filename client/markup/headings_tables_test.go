package markup

import (
	"strings"
	"testing"

	"positivity-exchange/comms/textformat"
)

// outline returns text as it is displayed, with bold text in «», and each cell of a table in [].
func outline(text string) (shown string) {
	write := func(spans []Span) {
		for _, span := range spans {
			if span.Look&textformat.Bold != 0 {
				span.Text = "«" + span.Text + "»"
			}
			shown += span.Text
		}
	}
	for _, block := range Blocks(text, Message) {
		if !block.Table {
			for _, run := range block.Runs {
				shown += run.Bullet
				write(run.Spans)
			}
			continue
		}
		for _, row := range block.Rows() {
			for _, cell := range row {
				shown += "["
				write(cell.Spans)
				shown += "]"
			}
			shown += "\n"
		}
	}
	return strings.NewReplacer("»«", "", "\n»", "»\n").Replace(shown)
}

func TestHeadingsAndTables(t *testing.T) {
	for text, want := range map[string]string{
		"## Summary":                        "«Summary»",
		"# Plan\n\nWe ship on Monday.":      "«Plan»\n\nWe ship on Monday.",
		"# Plan\n- a\n- b":                  "«Plan»\n- a\n- b",
		"# 計画\n月曜日です":                       "«計画»\n月曜日です",
		"ok\n### 1. Run `px`\npx up":        "ok\n«1. Run px»\npx up",
		"## px up\n\nIt starts everything.": "«px up»\n\nIt starts everything.",
		"## Why C#":                         "«Why C#»",

		"| a | b |\n|---|--:|\n| 1 | **2** |\nend":  "[«a»][«b»]\n[1][«2»]\nend",
		"a | b\n:-|:-:\n1 | 2":                      "[«a»][«b»]\n[1][2]\n",
		"|a|b|\n|-|-|\n|`x|y`|c \\| d|":             "[«a»][«b»]\n[x|y][c | d]\n",
		"||b|c|\n|-|-|-|\n|||3|\n|1|2|3|4|":         "[][«b»][«c»]\n[][][3]\n[1][2][3|4]\n",
		"|a|b|\n|-|-|\n| half":                      "[«a»][«b»]\n[half]\n",
		"|a|b|\n|-|-|\nps aux | wc":                 "[«a»][«b»]\nps aux | wc",
		"|a|b|\n|-|-|\n|[c](https://e.org/d)|@bob|": "[«a»][«b»]\n[c (e.org)][@bob]\n",
		"```\n## A\na|b\n-|-\n```":                  "## A\na|b\n-|-",
	} {
		if got := outline(text); got != want {
			t.Errorf("%q is displayed as %q, want %q", text, got, want)
		}
	}
}

func TestCommentsAndPipesStayAsTyped(t *testing.T) {
	for _, text := range []string{
		"# restart the server", "# Restart the server", "# Restart the server\nsystemctl restart px",
		"cd /srv\n# Then restart\n./restart", "#!/bin/sh\n\n# Settings\nPORT=80 px up", "# Install\n\napt install px",
		"# Listen\nPort 22", "# Build\nRUN make all", "# One\n# Two", "## build\nmake all", "### Section ###", "#general is quiet",
		"# apt install px\nReading package lists... Done", "####### Seven", "#", "## ",
		"ps aux | grep px | wc -l", "ps aux | grep px\ncat a | wc -l", "a || b\n--", "| a | b |", "a | b | c\n-|-", " a | b\n---+---",
	} {
		if got := outline(text); got != text {
			t.Errorf("%q is displayed as %q", text, got)
		}
	}
}

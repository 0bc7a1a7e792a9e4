package systemtest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"positivity-exchange/client/parts"
	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
	"positivity-exchange/resources/testkit/testlevel"
)

// The page has a copy of the rule for code blocks. This file runs one table against both.

// codeBlockCases tells for each message whether a further line would be code. Each @code is in code, and no @prose is.
var codeBlockCases = []struct {
	text   string
	isOpen bool
}{
	{"```code``` @prose", false},
	{"```code```, @prose?", false},
	{"```code```@prose", false},
	{"```@code``` and ```@code``` @prose", false},
	{"```@code```\n@prose", false},
	{"```code``` @prose\n@prose", false},
	{"see ```@code``` @prose", false},
	{"type ``` or `@code` @prose", false},
	{"```\n@code\n``` @prose", false},
	{"```go\n@code\n```@prose", false},
	{"```\n@code\n```fails, @prose", false},
	{"```\n@code\n  ``` @prose", false},
	{"```\n@code``` @prose", false},
	{"```x = 1\n@code```. @prose\n@prose", false},
	{"```\n@code\n``` \n@prose", false},
	{"```\n@code\n``` @prose ```@code```", false},
	{"```\nfence = \"```\" + @code\n@code\n```\n@prose", false},
	{"```\ntype ``` for @code\n@code ```\n@prose", false},
	{"```\n```go\n@code\n```\n@prose", false},
	{" ```\n@prose", false},
	{"see ```\n@prose", false},
	{"\\```\n@prose", false},
	{"```", true},
	{"@prose\n``` go ", true},
	{"```x = @code", true},
	{"```code``` @prose\n```\n@code", true},
	{"```\n@code\n``` @prose\n```sh\n@code", true},
	{"```\nx = '```'\n@code", true},
}

func TestCodeBlocksEndAlikeForDisplayMentionsAndParts(t *testing.T) {
	for _, c := range codeBlockCases {
		want := slices.Repeat([]string{"prose"}, strings.Count(c.text, "@prose"))
		if got := textformat.AtNames(c.text); !slices.Equal(got, want) {
			t.Errorf("%q displays the mentions %q, want %q", c.text, got, want)
		}
		if comms.Mentions(c.text, "code") {
			t.Errorf("%q: a word in code counts as a mention", c.text)
		}
		if got := comms.Mentions(c.text, "prose"); got != (len(want) > 0) {
			t.Errorf("%q mentions prose: %t", c.text, got)
		}
		if got := textformat.Parse(c.text + "\nnext").Block[len(c.text)+1]; got != c.isOpen {
			t.Errorf("after %q, a line is code: %t, want %t", c.text, got, c.isOpen)
		}
		second := parts.Cut(c.text + strings.Repeat("\nanother line", 2000))[1]
		if got := strings.HasPrefix(second, "```"); got != c.isOpen {
			t.Errorf("after %q, the next part begins with %.9q", c.text, second)
		}
	}
}

func TestLongWebTextArrivesAsWritten(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	tabs := openTwoTabs(t)
	tabs.openNew(inHall, false)
	tabs.tabs[1].close()
	d := dialogDesk{tabs, tabs.tabs[0]}
	d.eval("import($('link[href$=\"/code_blocks.js\"]').href).then(module => void (window.blocks = module))")
	for _, c := range codeBlockCases {
		if got := d.eval(fmt.Sprintf("blocks.endsInBlock(%q)", c.text)); got != strconv.FormatBool(c.isOpen) {
			t.Errorf("after %q, a line is code: %s, want %t", c.text, got, c.isOpen)
		}
	}

	d.click("#input", "")
	d.say("```\nmake test\n``` fails again")
	d.tab.await("$$('#rows pre').at(-1).textContent.trim() === 'make test'")
	d.see("#rows .text > span", "fails again")

	d.say("Room 12\u202834 guests, gate 56\v78 bags")
	d.expectNewest("Room 12\n34 guests, gate 56\n78 bags")

	d.typeText("see you at 10 :30")
	d.see("#completions", ":")
	d.press("Enter", 0)
	d.expectNewest("see you at 10 :30")
}

package docs

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Heading is the title of a page or of one of its sections.
type Heading struct{ Topic, Text string }

// Search returns the headings of the sections that contain all words of query, in any case or form, such as "Upgrading"
// for "upgrade". Matches in a heading come first. It omits the command reference, which px --help covers.
func Search(query string) []Heading {
	wanted := stems(wordsOf(query))
	if len(wanted) == 0 {
		return nil
	}
	var inHeading, inText []Heading
	for _, topic := range Topics() {
		if topic == "commands" {
			continue
		}
		page, _ := Page(topic)
		for _, s := range sectionsOf(page) {
			switch {
			case containsAll(stems(wordsOf(s.heading)), wanted):
				inHeading = append(inHeading, Heading{topic, s.heading})
			case containsAll(stems(wordsOf(s.heading+" "+linkTarget.ReplaceAllString(s.text, ""))), wanted):
				inText = append(inText, Heading{topic, s.heading})
			}
		}
	}
	return append(inHeading, inText...)
}

var linkTarget = regexp.MustCompile(`\]\([^)]*\)`)

type section struct{ heading, text string }

// sectionsOf splits a Markdown page at its headings. Comments in code blocks are not headings.
func sectionsOf(page string) (sections []section) {
	inCode := false
	for line := range strings.Lines(page) {
		if strings.HasPrefix(strings.TrimSpace(line), "```") {
			inCode = !inCode
		}
		if marks, text, _ := strings.Cut(line, " "); !inCode && marks != "" && strings.Trim(marks, "#") == "" {
			sections = append(sections, section{heading: strings.TrimSpace(strings.ReplaceAll(text, "`", ""))})
		} else if len(sections) > 0 {
			sections[len(sections)-1].text += line
		}
	}
	return sections
}

func wordsOf(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// stems removes common English endings, so that "delete", "deleted" and "deleting" are equal.
func stems(words []string) (stems []string) {
	for _, word := range words {
		for _, ending := range []string{"s", "ing", "ion", "ed", "e"} {
			if stem, ok := strings.CutSuffix(word, ending); ok && len(stem) >= 3 {
				word = stem
			}
		}
		stems = append(stems, word)
	}
	return stems
}

func containsAll(words, wanted []string) bool {
	return !slices.ContainsFunc(wanted, func(word string) bool { return !slices.Contains(words, word) })
}

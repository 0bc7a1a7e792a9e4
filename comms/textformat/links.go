package textformat

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"positivity-exchange/comms/linktext"
)

// Target is a link in a text.
type Target struct {
	From, To int    // offsets of the address
	Label    int    // offset of the label in [label](address); equal to From if there is none
	URL      string // with the scheme http, https or mailto
	InCode   bool   // the link is in inline code or a code block
}

// HasLabel reports whether the link has the form [label](address).
func (t Target) HasLabel() bool { return t.Label < t.From }

// labelEnd returns the offset of the bracket that ends the label.
func (t Target) labelEnd() int { return t.From - len("](") }

func (t Target) movedBy(offset int) Target {
	return Target{t.From + offset, t.To + offset, t.Label + offset, t.URL, t.InCode}
}

// Displayed returns text with a space in place of the bracket that ends each label, so that [label](address) is
// displayed as "label (address)". The offsets stay the same.
func (t Text) Displayed(text string) string {
	if !slices.ContainsFunc(t.Links, Target.HasLabel) {
		return text
	}
	shown := []byte(text)
	for _, link := range t.Links {
		if link.HasLabel() {
			shown[link.labelEnd()] = ' '
		}
	}
	return string(shown)
}

const domain = `(?:[a-z0-9][a-z0-9-]*\.)+[a-z]{2,}`

var (
	// labelled matches [label](URL) only if every reader and browser agrees on the URL's host. A URL with a username, an
	// escape or lookalike letters in its host is displayed as typed.
	labelled = regexp.MustCompile(`\[([^\[\]\n]+)\]\((https?://[A-Za-z0-9.-]+(?::\d+)?(?:[/?#](?:[^\s()<>"` + "`" + `]|\([^\s()]*\))*)?)\)`)
	// bareAddress matches an email address, or the host of a web address without a scheme.
	bareAddress = regexp.MustCompile(`[A-Za-z0-9][\w.+'-]*@` + anyCase(domain) + `|(?:[Ww]ww|WWW)\.` + anyCase(domain))
	// pictureScale matches the end of a file name such as logo@2x.png.
	pictureScale = regexp.MustCompile(`@\dx\.\w+$`)
)

// anyCase extends a pattern to ASCII capitals. The flag (?i) would also match the Kelvin sign.
func anyCase(pattern string) string { return strings.ReplaceAll(pattern, "a-z", "A-Za-z") }

// maxLabel limits a label, which could otherwise push the host out of view.
const maxLabel = 300

// maxHostsInWord limits the "www." addresses without a space between them, because each one makes the parser read the
// rest of the word again.
const maxHostsInWord = 10

// MayHaveWebLinks is a quick test that is true for every text in which Parse finds an HTTP or HTTPS link.
func MayHaveWebLinks(text string) bool { return strings.Contains(text, "://") || mayHaveWWW(text) }

func mayHaveWWW(text string) bool {
	return strings.Contains(text, "ww.") || strings.Contains(text, "WW.")
}

// parseLinks finds the links, and marks their addresses. It must run after parseCode, and before parseEmphasis.
func (l line) parseLinks(formatted bool) (links []Target) {
	done := 0
	if formatted && strings.Contains(l.text, "](http") {
		for _, m := range labelled.FindAllStringSubmatchIndex(l.text, -1) {
			before, _ := l.around(m[0], m[1])
			label := l.text[m[2]:m[3]]
			isCode := (l.looks[m[0]]|l.looks[m[3]]|l.looks[m[5]])&Code != 0 || isSpacedWord(before)
			switch {
			case isCode || len(label) > maxLabel || strings.TrimSpace(label) == "":
			case before == '\\':
				l.drop[m[0]-1] = true
			default:
				links = append(links, l.findURLs(done, m[0], formatted)...)
				links = append(links, Target{From: m[4], To: m[5], Label: m[2], URL: l.text[m[4]:m[5]]})
				done = m[1]
			}
		}
	}
	links = append(links, l.findURLs(done, len(l.text), formatted)...)
	var bare []Target
	done = 0
	for _, link := range links {
		bare = append(bare, l.findBareAddresses(done, link.Label, formatted)...)
		done = link.To
	}
	links = slices.Concat(links, bare, l.findBareAddresses(done, len(l.text), formatted))
	slices.SortFunc(links, func(a, b Target) int { return cmp.Compare(a.From, b.From) })
	for _, link := range links {
		paint(l.looks[link.From:link.To], Link)
	}
	return links
}

// showLabel makes a link's label a part of the link. It runs after parseEmphasis, so that a label can have emphasis.
func (l line) showLabel(link Target) {
	if link.HasLabel() {
		l.drop[link.Label-1] = true
		paint(l.looks[link.Label:link.labelEnd()], Link)
	}
}

// findURLs returns the HTTP and HTTPS URLs in text[from:to].
func (l line) findURLs(from, to int, formatted bool) (links []Target) {
	for _, m := range linktext.Find(l.text[from:to]) {
		start, end := from+m[0], from+m[1]
		if formatted {
			end = l.endOfURL(start, end)
		}
		inCode := l.looks[start]&Code != 0
		links = append(links, Target{From: start, To: end, Label: start, URL: l.text[start:end], InCode: inCode})
		paint(l.looks[start:end], Link) // so that its delimiters do not end the next URL
	}
	return links
}

// findBareAddresses returns the email addresses and the web addresses that start with "www." in text[from:to], except
// those in code, and those that are only a part of a path or of another kind of address.
func (l line) findBareAddresses(from, to int, formatted bool) (links []Target) {
	if part := l.text[from:to]; !strings.Contains(part, "@") && !mayHaveWWW(part) {
		return nil
	}
	wordEnd, hosts := from, 0
	for from < to {
		m := bareAddress.FindStringIndex(l.text[from:to])
		if m == nil {
			break
		}
		start, end := from+m[0], from+m[1]
		if start >= wordEnd {
			wordEnd, hosts = start+linktext.WordLength(l.text[start:to]), 0
		}
		if !strings.Contains(l.text[start:end], "@") {
			hosts++
		}
		if hosts > maxHostsInWord {
			from = wordEnd
			continue
		}
		before, after := l.around(l.skipBack(start), end)
		_, next := l.around(start, min(end+1, len(l.text)))
		lead := l.text[from:start]
		lead = lead[strings.LastIndexAny(lead, blanks)+1:] // the rest of the word
		isPart := isSpacedWord(before) || strings.ContainsRune(`./\@-=%`, before) || strings.Contains(lead, "://") ||
			isSpacedWord(after) || strings.ContainsRune("-_@", after) && IsWord(next)
		scheme := "https://"
		if address := l.text[start:end]; strings.Contains(address, "@") {
			scheme = "mailto:"
			isRemotePath := after == '/' || after == ':' && (IsWord(next) || next == '/' || next == '~')
			isPart = isPart || isRemotePath || pictureScale.MatchString(address)
		} else if strings.ContainsRune("/?#", after) || after == ':' && next >= '0' && next <= '9' {
			end += linktext.Length(l.text[end:to])
			if formatted {
				end = l.endOfURL(start, end)
			}
		}
		if !isPart && l.looks[start]&Code == 0 {
			links = append(links, Target{From: start, To: end, Label: start, URL: scheme + l.text[start:end]})
		}
		from = max(end, start+1)
	}
	return links
}

// endOfURL returns where the URL text[from:to] ends without the markup that follows it.
func (l line) endOfURL(from, to int) int {
	if hidden := slices.Index(l.drop[from:to], true); hidden >= 0 { // the end of the code that contains the URL
		to = from + linktext.Length(l.text[from:from+hidden])
	}
	// In **https://example.org**, the last characters close the emphasis.
	url := l.text[from:to]
	if bare := strings.TrimRight(url, delimiters+`\`); bare != url && url[len(url)-1] != '\\' &&
		l.looks[from]&Code == 0 && l.endsEmphasis(from, bare, url[len(url)-1]) {
		return from + len(strings.TrimRight(bare, ".,;:!?"))
	}
	return to
}

// endsEmphasis reports whether a delimiter that follows the URL at an offset closes one before the URL.
func (l line) endsEmphasis(at int, url string, delimiter byte) bool {
	i := strings.LastIndexByte(l.text[:at], delimiter)
	if i < 0 || delimiter == '*' && strings.Contains(url, "*") {
		return false
	}
	m, ok := l.markerAt(len(strings.TrimRight(l.text[:i], string(delimiter)+`\`)))
	return ok && l.opens(m)
}

package payload

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
	"positivity-exchange/comms/textformat"
	"positivity-exchange/resources/contain"
)

// Status emoji that begin an alert message, and each alert listed in it.
const (
	markFiring   = "🔥"
	markResolved = "✅"
	markUnknown  = "❔" // no longer reported: silenced, inhibited, or resolved without notice
)

// A message about alerts is edited as a whole, so it must fit in one record. These are the size limits of its parts, in
// bytes.
const (
	maxLabelText = 1000                   // limit for a line of labels, a summary or a link
	maxListText  = 10 << 10               // limit for the first lines of all listed alerts together
	maxAlertText = comms.MaxContent - 200 // limit for the message; the rest is for "USER has it" and changed status emoji
)

var (
	// headLine matches the first line: the subject, the time, the user who has claimed the alerts, and the link.
	headLine = regexp.MustCompile(`^((?:🔥|✅) .*?)( · (?:since|after) [^·\n]*?)?( · [a-z0-9-]+ has it)?( · https?://\S+)?(\n|$)`)
	// entryLine matches the first line of a listed alert: its status emoji, its labels and its ID from outageID.
	entryLine = regexp.MustCompile(`^(🔥|✅|❔) (.*) \[([a-z2-7]{10})\]$`)
	// markedLine matches a line that starts with a status emoji, which parseEntries could mistake for the start of a
	// listed alert.
	markedLine = regexp.MustCompile(`(?m)^(🔥|✅|❔)`)
)

func statusEmoji(firing bool) string {
	if firing {
		return markFiring
	}
	return markResolved
}

// Fires reports whether the text of an alert message shows at least one alert as firing.
func Fires(text string) bool { return strings.HasPrefix(text, markFiring) }

// ClaimedBy adds "USER has it" to the first line of an alert message, to show who is handling the alerts. It returns
// text unchanged if no alert in it is firing.
func ClaimedBy(text, user string) (claimed string) {
	defer contain.Recover(func() { claimed = text })
	if !Fires(text) {
		return text
	}
	return shorten(headLine.ReplaceAllString(text, "${1}${2} · "+user+" has it${4}${5}"), comms.MaxContent)
}

// entry is one item in the list of alerts that an alert message contains.
type entry struct {
	mark, labels, outage string
	details              string // indented lines below the entry's first line, each preceded by a newline
}

func (e entry) line() string { return fmt.Sprintf("\n%s %s [%s]", e.mark, e.labels, e.outage) }

// parseEntries splits a message into the text above its list, and the entries.
func parseEntries(text string) (head string, entries []entry) {
	head = text
	for at := 0; at < len(text); {
		line, _, _ := strings.Cut(text[at:], "\n")
		if m := entryLine.FindStringSubmatch(line); m != nil && at > 0 {
			head = head[:min(len(head), at-1)]
			entries = append(entries, entry{mark: m[1], labels: m[2], outage: m[3]})
		} else if len(entries) > 0 && strings.HasPrefix(line, " ") {
			entries[len(entries)-1].details += "\n" + line
		}
		at += len(line) + 1
	}
	return head, entries
}

// commonFields returns an alert with the labels and annotations that the given alerts have in common, and their overall
// time span.
func (g *Alerts) commonFields(alerts []*alert) *alert {
	s := &alert{labels: maps.Clone(alerts[0].labels), annotations: maps.Clone(alerts[0].annotations), link: alerts[0].link}
	for _, a := range alerts {
		maps.DeleteFunc(s.labels, func(name, text string) bool { return a.labels[name] != text })
		maps.DeleteFunc(s.annotations, func(name, text string) bool { return a.annotations[name] != text })
		if !a.start.IsZero() && (s.start.IsZero() || a.start.Before(s.start)) {
			s.start = a.start
		}
		if a.end.After(s.end) {
			s.end = a.end
		}
		s.firing = s.firing || a.firing
	}
	maps.Copy(s.labels, g.labels)
	maps.Copy(s.annotations, g.annotations)
	return s
}

// limitToOneMessage returns as many of the alerts as one message can list.
func (g *Alerts) limitToOneMessage(alerts []*alert) []*alert {
	shared, size := g.commonFields(alerts), 0
	for i, a := range alerts {
		if size += len(a.entry(shared).line()); size > maxListText {
			return alerts[:i]
		}
	}
	return alerts
}

// entry returns the alert's item for a message's list of alerts, without details. It omits the labels in shared, which
// all alerts of the message have in common.
func (a *alert) entry(shared *alert) entry {
	name := ""
	if shared.labels["alertname"] == "" {
		name = bold(oneLine(a.labels["alertname"]))
	}
	labels := cmp.Or(joinNonBlank(" ", name, formatLabels(a.labels, shared.labels)), formatLabels(a.labels, nil), "alert")
	return entry{mark: statusEmoji(a.firing), labels: shorten(labels, maxLabelText), outage: a.outage}
}

// render returns the text of a chat message about alerts. old is the stored message that the text will replace. For a
// new message, only old.Key is set.
func (g *Alerts) render(alerts []*alert, old AlertMessage) string {
	shared := g.commonFields(alerts)
	oldHead, absent := parseEntries(old.Text)
	reported := map[string]bool{}
	for _, a := range alerts {
		reported[a.outage[:halfID]] = true
	}
	// Alertmanager and Grafana report a resolved alert only once. Keep listing the alerts that are no longer reported,
	// so that the message still shows what failed.
	absent = slices.DeleteFunc(absent, func(e entry) bool { return reported[e.outage[:halfID]] })
	if len(absent) > 0 {
		// The message also lists alerts that are no longer reported. The heading must apply to those too, so keep only
		// the common labels and annotations that the old heading had.
		words := oneLine(oldHead) + " "
		maps.DeleteFunc(shared.labels, func(name, text string) bool {
			return !strings.Contains(words, " "+oneLine(name+"="+text)+" ") && (name != "alertname" || !strings.Contains(words, bold(oneLine(text))))
		})
		maps.DeleteFunc(shared.annotations, func(_, text string) bool { return !strings.Contains(words, strings.TrimRight(oneLine(text), ".")) })
	}
	var entries []entry
	if len(alerts)+len(absent) > 1 || alerts[0].outage != old.firstOutage() {
		for _, a := range alerts {
			e := a.entry(shared)
			summary, details := formatAnnotations(a.annotations, shared.annotations)
			if a.link != shared.link {
				details = joinNonBlank("\n", details, a.link)
			}
			if text := joinNonBlank("\n", summary, details); text != "" {
				e.details = "\n  " + strings.ReplaceAll(text, "\n", "\n  ")
			}
			entries = append(entries, e)
		}
	}
	for _, e := range absent {
		if e.mark == markFiring && g.truncated == "" {
			e.mark = markUnknown
		}
		entries = append(entries, e)
	}

	summary, details := formatAnnotations(shared.annotations, nil)
	if old.Text == "" || len(alerts) == len(g.alerts) {
		// Grafana's custom text and the count of omitted alerts describe the whole alert group, so they are added only
		// to a new message or to one that covers the whole group.
		details = joinNonBlank("\n", details, g.custom)
		if g.truncated != "" {
			details = joinNonBlank("\n", "The sender left out "+g.truncated+" more.", details)
		}
	}
	name := bold(shorten(oneLine(cmp.Or(shared.labels["alertname"], "Alerts")), 200))
	head := joinNonBlank(" · ", joinNonBlank(" ", statusEmoji(shared.firing), name, summary), shorten(formatLabels(shared.labels, nil), maxLabelText),
		alertCountText(entries), firingPeriodText(shared, old, len(absent) > 0), shorten(oneLine(shared.link), maxLabelText))
	text := assembleAlertMessage(head, details, entries)
	if lost := lostLines(old.Text, text); lost != "" {
		text = assembleAlertMessage(head, joinNonBlank("\n", lost, details), entries)
	}
	if m := headLine.FindStringSubmatch(old.Text); m != nil && m[3] != "" {
		return ClaimedBy(text, strings.TrimSuffix(strings.TrimPrefix(m[3], " · "), " has it"))
	}
	return text
}

// lostLines returns the lines of an alert message that have a mention or a link which its next text lacks. Templates often
// add those only while an alert fires. Of a line that shows a status, it returns only the mention or the link.
func lostLines(old, next string) string {
	known, all := mentionsAndLinks(next), mentionsAndLinks(old)
	var lines []string
	for line := range strings.Lines(old) {
		var lost []string
		found := mentionsAndLinks(line)
		for _, key := range slices.Sorted(maps.Keys(found)) {
			if known[key] == "" && all[key] != "" { // The line may be a part of a code block.
				known[key], lost = found[key], append(lost, found[key])
			}
		}
		switch {
		case lost == nil:
		case markedLine.MatchString(line), strings.Contains(line, fence):
			lines = append(lines, strings.Join(lost, " "))
		default:
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	return strings.Join(lines, "\n")
}

// mentionsAndLinks returns those of a text, by a key that omits a link's query, which often has the current time.
func mentionsAndLinks(text string) map[string]string {
	found := map[string]string{}
	for _, name := range textformat.AtNames(text) {
		found["@"+name] = "@" + name
	}
	for _, at := range linktext.Find(text) {
		key, _, _ := strings.Cut(text[at[0]:at[1]], "?")
		found[key] = text[at[0]:at[1]]
	}
	return found
}

// assembleAlertMessage joins the parts of an alert message. Every listed alert keeps its first line, and details are
// truncated when the message would get too long.
func assembleAlertMessage(head, details string, entries []entry) string {
	const cutMark = " …"
	space := maxAlertText - len(head)
	for _, e := range entries {
		space -= len(e.line()) + len("\n ") + len(cutMark)
	}
	var b strings.Builder
	write := func(details string, limit int) {
		if len(details) > limit {
			details = cmp.Or(shorten(details, limit), "\n "+cutMark)
		}
		space -= len(details)
		b.WriteString(details)
	}
	b.WriteString(head)
	if details != "" {
		write("\n"+markedLine.ReplaceAllString(details, " $1"), space/min(2, 1+len(entries)))
	}
	for i, e := range entries {
		b.WriteString(e.line())
		if e.details != "" {
			write(e.details, space/min(4, len(entries)-i))
		}
	}
	return shorten(b.String(), comms.MaxContent)
}

func alertCountText(entries []entry) string {
	firing := 0
	for _, e := range entries {
		if e.mark == markFiring {
			firing++
		}
	}
	switch {
	case len(entries) < 2:
		return ""
	case firing > 0 && firing < len(entries):
		return fmt.Sprintf("%d of %d alerts", firing, len(entries))
	}
	return fmt.Sprintf("%d alerts", len(entries))
}

// firingPeriodText returns when the alerts began to fire, or how long they lasted. partial means that some of the message's
// alerts are no longer reported, so the stored message has a better start time than the notification.
func firingPeriodText(shared *alert, old AlertMessage, partial bool) string {
	start := shared.start
	if m := headLine.FindStringSubmatch(old.Text); shared.firing && partial && m != nil {
		return strings.TrimPrefix(m[2], " · ")
	}
	if old.Text != "" && !shared.firing && old.Stored.Before(start) && (partial || shared.end.Sub(start) < time.Second) {
		start = old.Stored
	}
	switch {
	case start.IsZero():
	case shared.firing:
		return "since " + formatUTC(start)
	case shared.end.Sub(start) >= time.Second: // a shorter duration means that the sender knows only the end time
		return "after " + comms.InWords(shared.end.Sub(start))
	}
	return ""
}

// formatAnnotations returns the annotations that are not in known: a one-line summary, and the rest, such as a long
// description, the runbook link, and Grafana's values and error.
func formatAnnotations(annotations, known map[string]string) (summary, details string) {
	rest := maps.Clone(annotations)
	maps.DeleteFunc(rest, func(name, text string) bool { return known[name] == text })
	summary, description := rest["summary"], rest["description"]
	if description == "" {
		description = rest["message"]
		delete(rest, "message")
	}
	delete(rest, "summary")
	delete(rest, "description")
	isShort := func(text string) bool { return len(text) <= maxLabelText && !strings.Contains(text, "\n") }
	if strings.Contains(description, summary) {
		summary = ""
	}
	var lines []string
	switch both := joinNonBlank(": ", strings.TrimSuffix(summary, "."), description); {
	case description != "" && isShort(both):
		summary, description = both, ""
	case !isShort(summary):
		summary, description = "", joinNonBlank("\n", summary, description)
	}
	for _, name := range slices.Sorted(maps.Keys(rest)) {
		lines = append(lines, labelled(name, rest[name]))
	}
	// A long description comes last, so that truncating the text keeps the error and the links.
	if len(description) > maxLabelText {
		return summary, joinNonBlank("\n", append(lines, description)...)
	}
	return summary, joinNonBlank("\n", description, joinNonBlank("\n", lines...))
}

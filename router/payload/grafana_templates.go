package payload

import (
	"regexp"
	"slices"
	"strings"
)

// Grafana sends a title and a message beside its alerts. Its default templates only repeat the alerts, which px displays
// in its own way. Users extend those templates, for example with a mention, so px omits only what it finds in the alerts.

var (
	grafanaStatus = regexp.MustCompile(`^\[(FIRING:\d+(, RESOLVED:\d+)?|RESOLVED)\]`)
	grafanaValues = regexp.MustCompile(`^Value: (\[no value\]|(\S+=[-+]?([\d.]+(e[-+]\d+)?|NaN|Inf)(, |$))+)$`)
)

// customGrafanaText returns the title and message of a notification, without what the default templates produce.
func customGrafanaText(root *value) string {
	return joinNonBlank("\n", customGrafanaTitle(root), markdownToMarkup(customGrafanaMessage(root)))
}

// customGrafanaTitle returns the title, unless it consists of the status and the values of labels.
func customGrafanaTitle(root *value) string {
	words := func(text string) []string {
		return strings.Fields(strings.NewReplacer("(", " ", ")", " ").Replace(text))
	}
	isLabelWord := map[string]bool{}
	firstAlert := root.get("alerts").items[0]
	for _, labels := range []*value{root.get("groupLabels"), root.get("commonLabels"), firstAlert.get("labels")} {
		for _, label := range labels.unconsumed() {
			for _, word := range words(label.text) {
				isLabelWord[word] = true
			}
		}
	}
	title := strings.TrimSpace(root.get("title").str())
	status := grafanaStatus.FindString(title)
	if status != "" && !slices.ContainsFunc(words(title[len(status):]), func(word string) bool { return !isLabelWord[word] }) {
		return ""
	}
	return title
}

// customGrafanaMessage returns the message. If it contains the default list of alerts, it omits the lines of that list.
func customGrafanaMessage(root *value) string {
	message := strings.TrimSpace(root.get("message").str())
	if !strings.Contains(message, "\nLabels:\n") {
		return message
	}
	isDefault := map[string]bool{}
	add := func(text string) {
		for line := range strings.SplitSeq(text, "\n") {
			isDefault[strings.TrimSpace(line)] = true
		}
	}
	add("**Firing**\n**Resolved**\nLabels:\nAnnotations:\n")
	for _, alert := range root.get("alerts").items {
		for _, pair := range append(alert.get("labels").unconsumed(), alert.get("annotations").unconsumed()...) {
			add("- " + pair.key + " = " + pair.text)
		}
		add("Value: " + alert.get("valueString").str())
		add("Source: " + alert.get("generatorURL").str())
		add("Silence: " + alert.get("silenceURL").str())
		add("Dashboard: " + alert.get("dashboardURL").str())
		add("Panel: " + alert.get("panelURL").str())
	}
	lines := slices.DeleteFunc(strings.Split(message, "\n"), func(line string) bool {
		line = strings.TrimSpace(line)
		return isDefault[line] || grafanaValues.MatchString(line)
	})
	return strings.Join(lines, "\n")
}

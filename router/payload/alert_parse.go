package payload

import (
	"cmp"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Alerts is a notification from Alertmanager or Grafana: the alerts of a group that are firing or have just resolved.
type Alerts struct {
	alerts              []*alert          // the group's alerts, firing ones first
	labels, annotations map[string]string // labels and annotations that all alerts of the group share
	custom              string            // what the user's templates add to Grafana's title and message
	truncated           string            // how many alerts the sender has left out; "" for none
}

type alert struct {
	outage              string // ID of this firing period of the alert, from outageID
	firing              bool
	labels, annotations map[string]string // the annotations include Grafana's values and image
	start, end          time.Time
	link                string
}

// halfID is the length of each half of an ID from outageID. The first half is a hash of the alert's labels, and the
// second a hash of its labels and start time.
const halfID = 5

// outageID identifies one period in which one alert fires.
func outageID(labels string, start time.Time) string {
	half := func(text string) string {
		sum := sha256.Sum256([]byte(text))
		return strings.ToLower(base32.StdEncoding.EncodeToString(sum[:])[:halfID])
	}
	return half(labels) + half(labels+start.UTC().Format(time.RFC3339Nano))
}

// readAlerts returns the alerts in a body, or nil if it is not a notification from Alertmanager or Grafana.
func readAlerts(root *value, secrets []string) *Alerts {
	list := root.get("alerts")
	if root.get("groupKey").str() == "" || !list.is(kindArray) || len(list.items) == 0 ||
		slices.ContainsFunc(list.items, func(v *value) bool { return v.kind != kindObject }) {
		return nil
	}
	text := func(v *value, key string) string {
		return strings.TrimSpace(sanitizeAndRedact(v.get(key).str(), secrets))
	}
	set := func(v *value) map[string]string {
		set := map[string]string{}
		for _, item := range v.unconsumed() {
			isInternal := strings.HasPrefix(item.key, "__") && strings.HasSuffix(item.key, "__")
			if text := strings.TrimSpace(sanitizeAndRedact(cmp.Or(item.text, formatKeyValues(item)), secrets)); text != "" && !isInternal {
				set[oneLine(sanitizeAndRedact(item.key, secrets))] = text
			}
		}
		return set
	}
	g := &Alerts{
		labels: set(root.get("commonLabels")), annotations: set(root.get("commonAnnotations")),
		truncated: shorten(oneLine(strings.TrimLeft(text(root, "truncatedAlerts"), "0")), 20),
		custom:    sanitizeAndRedact(customGrafanaText(root), secrets),
	}
	groupLink, groupStatus := text(root, "externalURL"), root.get("status").str()
	if groupLink != "" {
		groupLink += "/#/alerts?receiver=" + url.QueryEscape(text(root, "receiver"))
	}
	seen := map[string]*alert{}
	for _, v := range list.items {
		a := &alert{
			firing: cmp.Or(v.get("status").str(), groupStatus) != "resolved", link: groupLink,
			labels: set(v.get("labels")), annotations: set(v.get("annotations")),
			start: parseTime(v.get("startsAt").str()), end: parseTime(v.get("endsAt").str()),
		}
		a.outage = outageID(fmt.Sprintf("%q", a.labels), a.start)
		if v.get("silenceURL") != nil { // only Grafana sends silenceURL
			a.link = cmp.Or(text(v, "panelURL"), text(v, "dashboardURL"), text(v, "generatorURL"))
		}
		for name, text := range map[string]string{"values": cmp.Or(formatLabels(set(v.get("values")), nil), text(v, "valueString")), "image": text(v, "imageURL")} {
			if text != "" {
				a.annotations[name] = joinNonBlank(" ", a.annotations[name], text)
			}
		}
		if same := seen[a.outage]; same == nil || same.firing != a.firing || !maps.Equal(same.annotations, a.annotations) {
			seen[a.outage] = a
			g.alerts = append(g.alerts, a)
		}
	}
	// Sort the alerts, so that every router chooses the same first alert whatever their order in the request. The
	// message ID is derived from that alert.
	order := map[*alert]string{}
	for _, a := range g.alerts {
		order[a] = fmt.Sprint(!a.firing, a.labels, a.outage)
	}
	slices.SortStableFunc(g.alerts, func(a, b *alert) int { return strings.Compare(order[a], order[b]) })
	return g
}

// parseTime parses an RFC 3339 time. It returns the zero time if text is empty or malformed.
func parseTime(text string) time.Time {
	if t, err := time.Parse(time.RFC3339, text); err == nil {
		return t
	}
	return time.Time{}
}

// formatLabels returns "name=value" for the labels that are not in known, sorted by name. The alert's name is displayed
// elsewhere.
func formatLabels(labels, known map[string]string) string {
	var words []string
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		if name != "alertname" && known[name] != labels[name] {
			words = append(words, oneLine(name+"="+labels[name]))
		}
	}
	return strings.Join(words, " ")
}

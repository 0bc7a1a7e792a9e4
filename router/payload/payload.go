// Package payload converts the body of a webhook request, such as one from Alertmanager, Gitea or curl, to the text of
// a message. It has no sockets, no clock and no state. Start with Read in payload.go.
//
// form_body.go unwraps forms, and json_parse.go parses JSON within limits. The first reader that recognizes the JSON
// displays it: alert_parse.go for Alertmanager and Grafana (with grafana_templates.go), git_forge_events.go for GitHub,
// Gitea, Forgejo and GitLab, and chat_formats.go for bodies written for other chats, with slack_discord_blocks.go for
// their blocks and markup_conversion.go for their markup. ntfy_gotify.go handles ntfy and Gotify. alert_message_plan.go
// decides which message an alert belongs to, and alert_message_text.go writes that message.
//
// To add a format, write a parser and call it from readBody. Add the service's HTTP headers for the delivery ID or the
// signature to this file, and test cases to formats_test.go.
package payload

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"strings"

	"positivity-exchange/client/textio"
)

// Notice is the content of a webhook request.
type Notice struct {
	Text     string  // valid UTF-8 of any length; "" if there is nothing to show
	Literal  bool    // Text is an uploaded log, which clients display without formatting
	Quiet    bool    // a valid event that needs no message, such as a started build or a new label
	Delivery string  // delivery ID that is stable across retries, as 24 hex digits; "" if the sender provides none
	Group    string  // ID of the alert group, as 16 hex digits; "" unless the request contains alerts
	Alerts   *Alerts // the parsed alerts, if Group is set; Text is then a message that treats them all as new
	Repeats  bool    // the sender retries failed requests, but provides no delivery ID
	AsJSON   bool    // the sender expects ntfy's JSON response instead of "ok"
	Topic    string  // the ntfy topic, from JSON or a form

	Broadcasts bool // an @here or @channel in Text is meant to notify the room
}

// ErrTooLarge is wrapped by the errors for a body that has too many parts or is nested too deeply.
var ErrTooLarge = errors.New("the request is too large")

// deliveryHeaders carry a delivery ID. X-Request-ID is excluded, because proxies generate a new one for each attempt.
var deliveryHeaders = []string{"Idempotency-Key", "X-GitHub-Delivery", "X-Gitea-Delivery", "X-Forgejo-Delivery", "X-Gitlab-Event-UUID", "Request-ID"}

// Read parses a webhook request. The request's Secrets are removed from Text, because some senders copy their token
// into the message. An error is permanent, and its text is meant for the sender.
func Read(req *http.Request, body []byte) (n Notice, err error) {
	if err := n.readBody(req, body); err != nil {
		return Notice{}, err
	}
	for _, header := range deliveryHeaders {
		if id := req.Header.Get(header); id != "" && n.Delivery == "" {
			n.Delivery = hash(header+id, 12)
		}
	}
	agent, _, _ := strings.Cut(req.UserAgent(), "/")
	n.Repeats = agent == "Alertmanager" || agent == "healthchecks.io"
	n.AsJSON = n.Topic != "" || mayBeSecret(strings.TrimPrefix(req.URL.Path, "/"))
	return n, nil
}

// IsLog reports whether a request uploads plain text as curl -T does: with PUT, or from a pipe.
func IsLog(req *http.Request) bool {
	kind, _, _ := strings.Cut(strings.ToLower(req.Header.Get("Content-Type")), ";")
	isText := kind == "" || kind == "application/octet-stream" || strings.HasPrefix(kind, "text/")
	return isText && (req.Method == http.MethodPut || req.ContentLength < 0)
}

// readBody sets the fields that depend on the body.
func (n *Notice) readBody(req *http.Request, body []byte) error {
	c, err := unwrapForm(req, body)
	if err != nil {
		return err
	}
	root, raw := &value{kind: kindObject}, repairJSON(c.text)
	if raw != nil {
		if root, err = parseJSON(raw); err != nil {
			return err
		}
	}
	form := &value{kind: kindObject, items: c.fields}
	n.Topic = cmp.Or(root.get("topic").str(), form.get("topic").str())
	secrets := Secrets(req, n.Topic)
	if n.Alerts = readAlerts(root, secrets); n.Alerts != nil {
		n.Group, n.Text = hash(root.get("groupKey").str(), 8), n.Alerts.Plan(nil).Text
		return nil
	}
	n.Broadcasts = asksForBroadcast(root) || asksForBroadcast(form)
	n.Literal = c.hasUnfencedFile || (raw == nil && c.fields == nil && IsLog(req) && !asksForMarkdown(req))
	if raw == nil || !n.readEvent(req, raw) {
		if n.Text, err = addNtfyHeaderFields(req, c.display(req, root, raw), n.Literal); err != nil {
			return err
		}
	}
	n.Text = trimBlankLines(sanitizeAndRedact(n.Text, secrets), n.Literal)
	return nil
}

// display returns the message text for a body that is neither an alert nor a repository event. root is the body's
// parsed JSON, or an empty object if it has none.
func (c *content) display(req *http.Request, root *value, raw []byte) string {
	form := &value{kind: kindObject, items: c.fields}
	var text string
	if raw == nil {
		text = textio.Displayed(c.text)
	} else if text = readChat(req, root); text == "" {
		text = formatUnknownJSON(raw)
	}
	if c.text != "" {
		// The message came from one of the form's payloadFields, so the form's other fields are mostly settings.
		form.discard(slackSettings + " token")
	}
	return joinNonBlank("\n", text, cmp.Or(readChat(req, form), formatKeyValues(form)), joinNonBlank("\n", c.files...))
}

// hash returns the first bytes of the SHA-256 of name, in hexadecimal.
func hash(name string, bytes int) string {
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:bytes])
}

// Secrets returns everything in a request that looks like a webhook token: 26 lower-case letters and digits. Each
// sender puts the token where the service that it was written for expects it. topic is Notice.Topic.
func Secrets(req *http.Request, topic string) (found []string) {
	_, credentials, _ := strings.Cut(req.Header.Get("Authorization"), " ")
	user, password, _ := req.BasicAuth()
	places := append(strings.Split(req.URL.Path, "/"), credentials, user, password, req.Header.Get("X-Gotify-Key"), req.URL.Query().Get("token"), topic)
	for _, place := range places {
		if mayBeSecret(place) {
			found = append(found, place)
		}
	}
	return found
}

func mayBeSecret(s string) bool {
	return len(s) == 26 && strings.Trim(s, "abcdefghijklmnopqrstuvwxyz0123456789") == ""
}

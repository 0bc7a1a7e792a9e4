// Package notice reads what other programs post by HTTP, such as Alertmanager, Gitea or curl, and says what people shall
// see of it. It neither answers nor stores: it has no sockets, no clock and no state.
//
// A post walked through: Read notes what the headers say of the delivery, and body.go takes the text out of a form.
// JSON goes to the first file that knows it: alerts.go has those of Alertmanager and Grafana, repository.go what happens
// at GitHub, Gitea, Forgejo and GitLab, and chat.go all that was made for another chat, whose marks markup.go knows.
// push.go has ntfy's headers, which may come with plain text. text.go makes the result one that a message may have.
package notice

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"time"
)

// Notice is what a tool has to say.
type Notice struct {
	Text     string    // as a message may have it, see comms.CheckContent; "": there is nothing to show
	Quiet    bool      // there is nothing to show, and nothing wrong: a build has begun, somebody has set a label
	Delivery string    // names this delivery, also when it is sent again, in 24 of 0-9 and a-f; "" if the sender has no name for it
	Group    string    // alerts: names their group, in 16 of 0-9 and a-f; "" for all else
	Fires    bool      // alerts: at least one of them still fires
	Since    time.Time // alerts: when the first of them began; zero if the sender does not know
	Repeats  bool      // the sender repeats by itself what was no success, without a name for it
	AsJSON   bool      // the sender takes only ntfy's JSON for a success; all others take "ok"
	Topic    string    // ntfy's, from a body of JSON

	over time.Time // alerts: when the last of them ended, if none fires
}

// ErrTooLarge is wrapped by the errors for a body that has too many parts or is nested too deeply.
var ErrTooLarge = errors.New("the request is too large")

// deliveryHeaders name a delivery. X-Request-ID is none of them: proxies write a new one at each attempt.
var deliveryHeaders = []string{"Idempotency-Key", "X-GitHub-Delivery", "X-Gitea-Delivery", "X-Forgejo-Delivery", "X-Gitlab-Event-UUID", "Request-ID"}

// Read returns what a request says. Text has none of its Secrets: some tools write theirs into the message.
// An error is permanent, and its text is meant for the sender.
func Read(req *http.Request, body []byte) (n Notice, err error) {
	text := content(req, body)
	if object := []byte(strings.TrimSpace(text)); !bytes.HasPrefix(object, []byte("{")) || !json.Valid(object) {
		n.Text = plainText(req, text)
	} else if !n.readAlerts(object) && !n.readEvent(req, object) {
		n.readChat(object)
	}
	n.Text = fit(n.Text, Secrets(req, n.Topic))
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

// hash returns a short name for a long one, in twice as many letters as bytes.
func hash(name string, bytes int) string {
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:bytes])
}

// Secrets returns whatever in a request may be a hook's secret: 26 small letters and digits. Each tool has it where the
// service for which it was made has its own. The topic is Notice.Topic.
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

package payload

import (
	"net/http"
	"slices"
	"strings"
)

// textFields are the top-level fields in which senders put the message.
var textFields = []string{"text", "content", "message", "msg", "body"}

// Top-level fields that control delivery or appearance in another service. They are discarded only in that service's
// format: elsewhere, "username" or "channel" may be what the message is about.
const (
	slackSettings = "username channel icon_url icon_emoji as_user link_names mrkdwn parse unfurl_links unfurl_media thread_ts " +
		"reply_broadcast response_type replace_original delete_original " +
		"alias avatar emoji displayName avatarUrl @type @context themeColor" // the fields on this line come from Rocket.Chat, Matrix bridges and Teams
	discordSettings = "username avatar_url tts allowed_mentions flags applied_tags wait"
	matrixSettings  = "msgtype format formatted_body"
	ntfySettings    = "topic icon markdown email call delay cache firebase sequence_id"
)

// readChat returns the message text for JSON or form fields that were written for another chat or push service. It
// returns "" if it recognises none of the fields.
func readChat(req *http.Request, root *value) string {
	isNtfy := mayBeSecret(root.get("topic").str()) || root.get("topic") != nil && req.URL.Path == "/"
	discardSettings(req, root)
	var p pushNotification
	if isNtfy {
		p.priority = root.takeText("priority")
		root.discard(ntfySettings)
	}
	var texts []string
	for _, key := range textFields {
		text := convertChatMarkup(root.takeText(key), key == "text")
		if text != "" && !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	p.title, p.message = root.takeText("title"), strings.Join(texts, "\n")
	var l layout
	for _, key := range []string{"blocks", "attachments", "embeds", "components"} {
		list := root.get(key)
		isChat := key != "components" || list.is(kindArray) && len(list.items) > 0 && list.items[0].get("type").is(kindNumber)
		if list.is(kindArray) && isChat {
			l.slack = key == "blocks" || key == "attachments"
			l.add(root.take(key))
		}
	}
	if p.title == "" && p.message == "" && len(l.parts) == 0 && !isNtfy {
		return ""
	}
	p.takeExtras(root)
	return joinNonBlank("\n", p.String(), l.renderWithout(p.title, p.message), formatKeyValues(root))
}

// discardSettings removes the top-level fields that are not meant for display.
func discardSettings(req *http.Request, root *value) {
	has := func(key string) bool { return root.get(key) != nil }
	if has("text") || has("blocks") || len(root.get("attachments").unconsumed()) > 0 {
		root.discard(slackSettings)
	}
	if has("content") || has("embeds") || has("components") && has("flags") {
		root.discard(discordSettings)
	}
	if has("msgtype") && has("body") {
		root.discard(matrixSettings)
	}
	if has("heartbeat") && has("monitor") && has("msg") { // Uptime Kuma: msg is complete, and monitor may contain credentials
		root.discard("heartbeat monitor")
	}
	if root.get("version").str() == "1.0" && has("type") && has("message") { // the format of the Apprise notification library
		if root.take("version"); root.get("type").str() == "info" {
			root.take("type")
		}
	}
	if strings.HasSuffix(req.URL.Path, "/message") && strings.Trim(root.get("priority").str(), "0123456789") == "" { // Gotify's format, with a numeric priority
		root.takeText("priority")
	}
}

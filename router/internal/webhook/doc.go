// Package webhook handles incoming webhooks: it stores what integrations such as Alertmanager, Gitea or curl post over
// HTTP. A request authenticates with a webhook's token, which stands for a user and a room; see accounts.Hook.
// Package payload converts the body to text, and package httpapi provides the server and the rooms. Start with handler.go.
//
// Most senders never retry, so a slow message is still stored after its request has timed out. Others retry everything
// that did not return "ok". To make posts idempotent, idempotent_delivery.go gives each message an ID by which the
// shard recognises a retry.
//
// Alerts are handled differently: their message is edited until they are resolved; see alert_tracker.go. That state comes
// only from the room's records, so several routers can report the same alerts, and a restart loses nothing.
package webhook

// Package push posts push notifications. Package notify decides which ones are due, and sends them through the outlets of
// a Notifier. Start with notifier.go and delivery.go.
//
// A Poster posts a Notification to a user's topic URL, if the host is among the Hosts that the operators allow. A
// WebPoster encrypts it for one of the user's browsers, and posts it to that browser's push service (web_post.go).
package push

// Package push sends push notifications for messages that users have not seen. Package shard finds the recipients that
// a message names, and keeps each user's Queue with the partition of that user's personal room. A Notifier does the rest.
// Start with notifier.go and queue.go.
//
// A Queue holds one user's messages, and drops them when the user is active in a client. Whatever remains after a
// delay is combined into one Notification. A Poster posts it to the user's topic URL, if the host is among
// the Hosts that the operators allow. A WebPoster encrypts it for each of the user's browsers, and posts it to their
// push services (web_post.go).
//
// Delivery is at most once. A Queue is kept only in memory, and a message taken from it, to post it or to forward it to
// another shard, gets one attempt. A notification is retried only if it certainly was not delivered: the server rate
// limited it, or it was never posted.
package push

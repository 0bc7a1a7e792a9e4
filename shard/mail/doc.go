// Package mail sends a shard's email through the operator's SMTP server.
//
//   - mailer.go has the Mailer, and reports its failures.
//   - server.go parses the server's URL, and connection.go holds one connection to it.
//   - message.go builds a message, in which text from users stays text.
//   - missed.go is the notify.Outlet for missed messages. Package notify decides what is due, and retries.
//   - requests.go sends the codes, invitations and first links that users ask for, within the limits of quota.go.
//
// Addresses are stored with the accounts; see package accounts. Nothing waits in a queue: missed messages are derived from
// storage, and the sender of a request learns its outcome.
package mail

// Package accounts holds user accounts and the rules for changing them: devices, webhooks, operators, invitations and
// the registration policy. It does no I/O, starts no goroutines, and does not cover roles within rooms. Start with
// directory.go.
//
// Each server process has a Directory, with an Entry for every name that was ever registered, reserved or blocked.
// Changes are stored as records in the internal room Room. Every node polls that room and passes the records to
// Directory.Apply, so lookups are local. The shard that owns the room validates each change with Directory.Change as
// it assigns the sequence number, so exactly one of two concurrent registrations of a name succeeds.
//
// Names are not reused, because a new owner would inherit the previous owner's conversations. The one exception is an
// account that has left no data, which can be unregistered within its first hour; see Directory.InUse.
//
// Accounts only grow: each new device, passkey or single sign-on login, profile change and failing push target stores a
// record of the whole account, and every node keeps all accounts and invitations in memory. A login with a known device
// adds nothing. A starting node rejects logins until it has read the room.
package accounts

package room

import "time"

// Person is a user who acts in rooms over one connection.
type Person struct {
	User   string
	Key    string // public key with which the user authenticated; empty for guests
	Client string // ID of the client program, the same on all its connections; may be empty

	Operator bool // the person acts as an operator, with an owner's permissions in every room
	Router   bool // a router, which subscribes on behalf of clients whose permissions are checked individually

	Webhook bool // a webhook that posts as the user; it does not appear in presence

	Standing Standing // if nil, the registration policy does not apply

	Handle any // opaque value by which the caller finds the connection
}

// Standing provides the cluster's registration policy, the age of accounts, and who is behind tokens and bots.
type Standing interface {
	CheckPolicy(name, key string) error                 // returns nil if the registration policy lets the user post; see accounts.Policy
	Age(name string) time.Duration                      // time since the name was registered
	Since(name string) int64                            // when the name was registered, in Unix milliseconds
	TokenCreator(key string) string                     // the operator who created a read token for another account, or ""
	BotOwner(name string) (owner string, confined bool) // see accounts.Directory.BotOwner
	IsExternal(name string) bool                        // whether the account is external
	IsBlocked(name string) bool                         // whether the account is blocked
	Private() bool                                      // whether the server is private
}

// isSameClient reports whether two people are the same client program, possibly on different connections.
func (person *Person) isSameClient(other *Person) bool {
	return person.User == other.User && person.Client == other.Client
}

// IsExternal reports whether the person has an external account.
func (person *Person) IsExternal() bool { return person.Key != "" && person.findsExternal(person.User) }

// findsExternal reports whether any user has an external account, as far as the person's Standing tells.
func (person *Person) findsExternal(user string) bool {
	return person.Standing != nil && person.Standing.IsExternal(user)
}

// BotOwner returns the user who owns the person's account, or "" if it is not a bot. See accounts.Entry.Confined.
func (person *Person) BotOwner() (owner string, confined bool) {
	if person.Standing == nil || person.Key == "" {
		return "", false
	}
	return person.Standing.BotOwner(person.User)
}

// ownsBot reports whether a user is one of the person's bots.
func (person *Person) ownsBot(user string) bool {
	if person.Standing == nil {
		return false
	}
	owner, _ := person.Standing.BotOwner(user)
	return owner == person.User
}

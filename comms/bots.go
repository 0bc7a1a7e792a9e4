package comms

// Account operations for bots. A bot is an account that belongs to a user, and whose devices are API tokens. The owner
// may also send AddHook, RemoveKey and SetDisplayName for the bot, and operators RemoveKey.
const (
	// AddBot registers User as a bot of the sender, unless it is one already. If Value is a public key, it becomes a
	// token of the bot.
	AddBot = "bot"
	// RetireBot revokes the tokens and webhooks of one of the sender's bots, and blocks its name.
	RetireBot = "retire"
	// AdoptBot makes the sender the owner of a bot that has stopped, and revokes its tokens. It requires an operator, or
	// the former owner after a recovery.
	AdoptBot = "adopt"
	// SetBotCreators sets who may create bots: Value is "operators" or "members". It requires an operator.
	SetBotCreators = "bot-creators"
	// StampPosts sets ServerInfo.StampsSince to the current time, unless it is set. Any account may send it for itself.
	StampPosts = "stamp-posts"
)

// FactInbox is a key prefix in a PersonalRoom, followed by a room name. The value is the Position up to which a program
// has processed that room; see package client/bot.
const FactInbox = "inbox."

// Bot describes a bot to its owner or to an operator.
type Bot struct {
	Profile
	Devices []Device `json:"devices"` // the tokens and, with Device.Room set, the webhooks
}

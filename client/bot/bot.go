// Package bot is the part of the Go SDK for programs that read and answer messages. It hides how messages are stored:
// long messages are whole, texts are as they were typed, and replies name their thread. Start with [Connect],
// [Bot.Follow] and [Bot.Post]. The web gateway's HTTP API and px tail --inbox are built on this package.
package bot

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"log/slog"
	"strings"
	"sync"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// tokenPrefix makes a leaked token recognizable. The bot's name, an underscore and a secret follow.
const tokenPrefix = "pxbot_"

// ErrBadToken means that a token is malformed, or that the server does not know it.
var ErrBadToken = errors.New("the bot token is wrong or revoked; its owner can create another under Bots and webhooks")

// ParseToken returns the account that a token belongs to, and the device key that it stands for. Servers store only
// that key's public half.
func ParseToken(token string) (user string, key ed25519.PrivateKey, err error) {
	rest, hasPrefix := strings.CutPrefix(strings.TrimSpace(token), tokenPrefix)
	user, secret, _ := strings.Cut(rest, "_")
	if !hasPrefix || secret == "" || comms.CheckUserName(user) != nil {
		return "", nil, ErrBadToken
	}
	seed := sha256.Sum256([]byte("px bot token 1\x00" + rest))
	return user, ed25519.NewKeyFromSeed(seed[:]), nil
}

// NewToken adds a token to a bot of the session's user, and creates the bot if the name is free.
func NewToken(ctx context.Context, owner *client.Session, name string) (token string, err error) {
	if err := comms.CheckUserName(name); err != nil {
		return "", err
	}
	token = tokenPrefix + name + "_" + rand.Text()
	_, key, err := ParseToken(token)
	if err == nil {
		err = owner.ChangeName(ctx, comms.ChangeName{User: name, Do: comms.AddBot, Value: comms.PublicKey(key)})
	}
	if err != nil {
		return "", err
	}
	// The bot's first mention may precede its first request. If this fails, the gateway repeats it.
	_ = owner.ChangeName(ctx, comms.ChangeName{User: owner.User(), Do: comms.StampPosts})
	return token, nil
}

// LogIn opens a session of the bot's account.
type LogIn func(context.Context) (*client.Session, error)

// Bot is a logged-in account. Its methods are safe for concurrent use. It consumes the events of its Session.
type Bot struct {
	*client.Session
	logIn   LogIn
	ended   context.Context // its cause is why the session has ended
	drained sync.WaitGroup

	joining sync.Map // a *sync.Mutex for each room, which must not be used until its first Join has returned
	listed  sync.Map // the set of rooms that Post has found in the bot's room list
	direct  sync.Map // the result of IsDirect for each room that is named like a group
}

// Connect logs in with a bot's token at a server's URL, or at routers as client.ParseRouters accepts them. While no router
// responds, it retries until ctx ends, and reports the reason to the default logger of package slog.
func Connect(ctx context.Context, server, token string) (*Bot, error) {
	user, key, err := ParseToken(token)
	if err != nil {
		return nil, err
	}
	routers, err := client.ParseRouters(server)
	if err != nil {
		return nil, err
	}
	return New(ctx, func(ctx context.Context) (*client.Session, error) {
		return client.Connect(ctx, client.Options{Routers: routers, User: user, Key: key, Logger: slog.Default()})
	})
}

// New is like Connect for any account and any client.Options. Each call of Follow logs in again.
func New(ctx context.Context, logIn LogIn) (*Bot, error) {
	s, err := logIn(ctx)
	if err != nil {
		return nil, err
	}
	if !s.Own() { // A public server admits an unknown name as a guest.
		return nil, errors.Join(ErrBadToken, s.Close())
	}
	ended, end := context.WithCancelCause(context.Background())
	b := &Bot{Session: s, logIn: logIn, ended: ended}
	b.drained.Go(func() {
		defer contain.Guard(ctx)
		defer end(client.ErrClosed)
		for event := range s.Events() {
			if err := loginError(event); err != nil {
				end(err)
			}
		}
	})
	return b, nil
}

// Err returns nil while the bot is logged in, and otherwise the reason, such as a revoked token.
func (b *Bot) Err() error { return context.Cause(b.ended) }

// Close ends the bot's session. A Follow that is still running fails, and cannot store its last positions.
func (b *Bot) Close() error {
	defer b.drained.Wait()
	return b.Session.Close()
}

// loginError returns an error if event means that the session will never work again.
func loginError(event client.Event) error {
	link, _ := event.(client.RouterLink)
	if refusal.Code(link.Err) != "" || errors.Is(link.Err, client.ErrAnotherCluster) {
		return link.Err
	}
	return nil
}

package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// This example logs in, joins a room, posts a message and prints the room's messages. Meanwhile the room moves to
// another shard, which the program does not have to handle.
func Example() {
	cluster := newCluster("s1", "s2") // a fake; in practice, run "px up" and use its router's address
	defer cluster.close()
	ctx := context.Background()

	session, err := client.Connect(ctx, client.Options{Routers: []string{cluster.router.addr()}, User: "bot"})
	if err != nil {
		log.Fatal(err)
	}
	defer session.Close()
	if err := session.Join(ctx, "general", nil); err != nil {
		log.Fatal(err)
	}
	if _, err := session.Post("general", "hello"); err != nil {
		log.Fatal(err)
	}
	for e := range session.Events() {
		m, ok := e.(client.Message)
		if !ok {
			continue
		}
		fmt.Printf("#%s %d %s: %s\n", m.Room, m.Seq, m.User, m.Content)
		switch m.Seq {
		case 1: // The bot's first message has been stored.
			cluster.move("general", "s2", false)
			if _, err := session.Post("general", "still here"); err != nil {
				log.Fatal(err)
			}
		case 2:
			return
		}
	}
	// Output:
	// #general 1 bot: hello
	// #general 2 bot: still here
}

// echo repeats each message in a room exactly once, however often the bot is killed and restarted. It resumes after
// from, the position up to which all messages have been echoed, and calls save with later positions. On the first
// run, from is nil and the bot starts with new messages.
func echo(ctx context.Context, opts client.Options, room string, from *comms.Position, save func(comms.Position)) error {
	session, err := client.Connect(ctx, opts)
	if err != nil {
		return err
	}
	defer session.Close()
	stop := context.AfterFunc(ctx, func() { session.Close() }) // closes the Events channel
	defer stop()
	if err := session.Join(ctx, room, from); err != nil {
		return err
	}
	user := session.User()
	var todo []client.Message // messages not yet echoed, oldest first
	var under bool            // the echo of todo[0] is in flight
	var head, last uint64     // newest sequence number at the join, and newest read
	// Derive the ID from the message, so that every run uses the same one.
	idFor := func(m client.Message) string { return fmt.Sprintf("echo.%d.%d", m.Epoch, m.Seq) }
	answered := func(id string) {
		if len(todo) > 0 && id == idFor(todo[0]) {
			save(comms.Position{Seq: todo[0].Seq, Epoch: todo[0].Epoch})
			todo, under = todo[1:], false
		}
	}
	for e := range session.Events() {
		switch e := e.(type) {
		case client.Joined:
			head = e.Head.Seq
			if from == nil {
				last = head
				save(e.Head) // Otherwise the next run could miss messages sent before the first echo.
			} else {
				last = from.Seq
			}
		case client.Message:
			last = e.Seq
			if e.User == user {
				answered(e.ID) // by this run or an earlier one
			} else if _, sets := e.Fields.Fact(); e.Kind == comms.KindMessage && !sets && e.Fields.Change() != comms.ChangeDeleted {
				todo = append(todo, e)
			}
		case client.Cut:
			head, last = min(head, e.At), e.At
		case client.SendFailed:
			var refused *client.RefusedError
			if !errors.As(e.Err, &refused) || refused.Code != comms.CodeConflict {
				return fmt.Errorf("answer %s: %w", e.ID, e.Err)
			}
			answered(e.ID) // An earlier run stored a different text under this ID.
		case client.Left:
			return e.Err
		case client.RouterLink:
			if errors.Is(e.Err, client.ErrAnotherCluster) {
				return e.Err // Otherwise the bot would wait forever.
			}
		}
		// Read up to head first: an earlier run may already have echoed those messages.
		if len(todo) > 0 && !under && last >= head {
			under = true
			if err := session.Repost(room, todo[0].Content, idFor(todo[0]), last); err != nil {
				return errors.Join(ctx.Err(), err)
			}
		}
	}
	return ctx.Err()
}

// This example runs a bot that echoes every message exactly once. The bot is stopped after its first echo and
// restarted from its initial position, as if it had crashed before saving a newer one.
func Example_echo() {
	cluster := newCluster("s1") // a fake; in practice, run "px up" and use its router's address
	defer cluster.close()
	ctx := context.Background()
	routers := []string{cluster.router.addr()}

	ada, err := client.Connect(ctx, client.Options{Routers: routers, User: "ada"})
	if err != nil {
		log.Fatal(err)
	}
	defer ada.Close()
	if err := ada.Join(ctx, "general", nil); err != nil {
		log.Fatal(err)
	}
	saved := make(chan comms.Position, 10) // in practice, a file that the next run reads
	var from *comms.Position
	for _, text := range []string{"hello", "are you there?"} {
		life, kill := context.WithCancel(ctx)
		ended := make(chan error)
		go func(from *comms.Position) {
			ended <- echo(life, client.Options{Routers: routers, User: "echo"}, "general", from, func(p comms.Position) { saved <- p })
		}(from)
		if from == nil {
			first := <-saved // The bot has joined.
			from = &first
		}
		if _, err := ada.Post("general", text); err != nil {
			log.Fatal(err)
		}
		for e := range ada.Events() {
			if m, ok := e.(client.Message); ok {
				fmt.Printf("%d %s: %s\n", m.Seq, m.User, m.Content)
				if m.User == "echo" {
					break
				}
			}
		}
		kill()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			log.Fatal(err)
		}
	}
	// Output:
	// 1 ada: hello
	// 2 echo: hello
	// 3 ada: are you there?
	// 4 echo: are you there?
}

// This example finds all messages that mention lunch, newest first.
func ExampleSession_Search() {
	cluster := newCluster("s1") // a fake; in practice, run "px up" and use its router's address
	defer cluster.close()
	cluster.records["general"] = []comms.Record{
		{Seq: 1, User: "ada", Content: "Lunch?"}, {Seq: 2, User: "bob", Content: "at noon"},
		{Seq: 3, User: "ada", Content: "back"}, {Seq: 4, User: "bob", Content: "that was a good lunch"},
	}
	ctx := context.Background()
	session, err := client.Connect(ctx, client.Options{Routers: []string{cluster.router.addr()}, User: "ada", EventBuffer: -1})
	if err != nil {
		log.Fatal(err)
	}
	defer session.Close()

	q := comms.SearchRoom{Room: "general", Text: "lunch", Limit: 50}
	for q.Before != 1 {
		page, err := session.Search(ctx, q)
		if err != nil {
			log.Fatal(err)
		}
		for _, r := range page.Records {
			fmt.Printf("%d %s: %s\n", r.Seq, r.User, r.Content)
		}
		q.Before = page.From
	}
	// Output:
	// 4 bob: that was a good lunch
	// 1 ada: Lunch?
}

// This example is a moderation bot that bans spammers and deletes their recent messages, but never bans a room owner.
// The bot must own the room, so it needs an account; see "px user register".
func ExampleSession_SaidBy() {
	moderate := func(ctx context.Context, session *client.Session) error {
		for e := range session.Events() {
			m, ok := e.(client.Message)
			if !ok || m.Kind != comms.KindMessage || !strings.Contains(m.Content, "buy now") {
				continue
			}
			facts, err := session.Facts(ctx, m.Room)
			if err != nil {
				return err
			}
			if slices.Contains(facts, comms.Fact{Key: comms.FactRole + m.User, Value: comms.RoleOwner}) {
				continue
			}
			if err := session.SetFact(ctx, m.Room, comms.Fact{Key: comms.FactRole + m.User, Value: comms.RoleBanned}); err != nil {
				return err
			}
			spam, err := session.SaidBy(ctx, m.Room, m.User, time.Now().Add(-10*time.Minute))
			if err != nil {
				return err
			}
			if err := session.Delete(ctx, m.Room, spam...); err != nil {
				return err
			}
		}
		return nil
	}
	_ = moderate // Call it with a session that has joined the room.
}

// An invalid user name is rejected before any server is contacted. The error is the same as a server would return.
func ExampleRefusedError() {
	_, err := client.Connect(context.Background(), client.Options{Routers: []string{"localhost:8080"}, User: "Ada"})
	var refused *client.RefusedError
	if errors.As(err, &refused) && refused.Code == comms.CodeBadUser {
		fmt.Println(refused)
	}
	// Output:
	// "Ada" is not a valid username; use 1 to 32 characters: a-z, 0-9 and '-'
}

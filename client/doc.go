// Package client is the Go SDK for px, a clustered chat server. Use it to write
// bots, integrations and other clients. It has no user interface; the terminal
// client is in client/tui. Package client/bot is simpler for most bots.
//
// A [Session] presents the cluster as a single connection. It logs in at a
// router, finds the shard (server process) that owns each room, follows
// redirects, reconnects and retries. The application receives each record of a
// room exactly once and in order; [Message] lists the exceptions.
//
// # Getting started
//
//	session, err := client.Connect(ctx, client.Options{Routers: []string{"localhost:8080"}, User: "bot"})
//	if err != nil {
//		return err
//	}
//	defer session.Close()
//
//	if err := session.Join(ctx, "general", nil); err != nil {
//		return err
//	}
//	if _, err := session.Send(ctx, "general", "hello"); err != nil {
//		return err
//	}
//	for event := range session.Events() {
//		if m, ok := event.(client.Message); ok {
//			fmt.Printf("%s: %s\n", m.User, m.Content)
//		}
//	}
//
// # Terms
//
//   - A record is an entry in a room's log: a message, a topic change or a
//     change of a setting. Records have consecutive sequence numbers.
//   - An epoch identifies one shard's period of ownership of a room. A sequence
//     number and an epoch together form a [comms.Position].
//   - A fact is a key-value room setting, such as a user's role.
//   - An account is a user name that is registered ("claimed") with a key. Fields
//     and methods named Own refer to accounts. A user without one is a guest.
//   - In exported names, a hook is a webhook, a phone is a push notification
//     target, an act is an audit log entry, and an answer is a reply.
//
// # Receiving events
//
// Read [Session.Events] until the channel is closed, which only [Session.Close]
// does. Every method is safe to call from the loop that reads events. Post,
// PostRecord, Repost and Leave return immediately. Send, Join, Create, History
// and others wait for a server; events that arrive meanwhile are buffered in
// memory. To join rooms while others deliver a large backlog, call
// JoinWhileReading from another goroutine.
//
// If the application stops reading events and has no call in progress, the
// session stops reading from its servers, which eventually disconnect it. A bot
// that only sends must set Options.EventBuffer to -1 to discard events.
// Otherwise its calls, except Join, fail with [ErrUnread] once the buffer is full.
//
// Message.Mine is true only for records posted by this session. Compare
// Message.User as well, or a bot will respond to its own messages from an
// earlier run or another session.
//
// # Sending messages
//
// [Session.Send] waits until a message is stored. [Session.Post] only queues it,
// and the result arrives as an event. [Session.Answer] posts a reply, and the
// Answer method of a Message identifies the message that it replies to.
//
// Post and Send accept up to 16 KiB. [Session.PostLong] accepts 256 KiB, which
// is stored as several parts. px client displays the parts as one message, a
// [Joiner] reassembles them, and [Session.Rewrite] edits or deletes them together.
//
// Calls such as [Session.Edit] are not ordered with posted messages or with
// concurrent calls. [Session.QueueChange] orders them.
//
// # Errors and failover
//
// Lost connections, moved rooms and crashed shards need no handling. The session
// reconnects, resumes after the last record it delivered, and resends whatever
// is unacknowledged. [RoomLink] and [RouterLink] report the connection state for
// display, and [Held] reports that a shard is temporarily rejecting messages.
//
// A call returns when its context ends, with an error that describes what it was
// waiting for. A permanent rejection is returned immediately as a
// [RefusedError]; use errors.Is to test for common ones such as [ErrNoRoom].
//
// The application must handle three events:
//
//   - [Left] with an error: the server permanently refused to rejoin the room.
//   - RouterLink with a RefusedError: the login was revoked, because someone else
//     registered the name or an operator blocked it. The session has left all
//     rooms, unacknowledged messages have failed, and all calls fail. Close it.
//   - RouterLink with [ErrAnotherCluster]: a different cluster is running at the
//     router's address, for example because the cluster was recreated. The
//     session waits indefinitely for its original cluster and posts nothing to
//     the new one. To switch, close the session and connect again.
//
// # Resuming after a restart
//
// Within a session, Message.Seq increases by one, except that it skips records
// of kinds unknown to this version of the package. To resume in a later session,
// save the position (Seq and Epoch) of the last record processed and pass it to
// [Session.Join], which then delivers the records after it. Pass nil to receive
// only new records, or [FromStart] for the whole history. On its first run, a bot
// should pass nil and save Joined.Head immediately.
//
// A [Cut] event can mean that storage has lost the newest records of a room. The
// sequence numbers after the cut are then reused.
//
// # Idempotent posting
//
// If neither a Message with Mine set nor a [SendFailed] arrived for a posted
// message, it may or may not be stored. Call [Session.Repost] with the same ID, as
// the same user: the message is stored once, however often it is reposted. A bot
// that can be killed at any moment should therefore always post with Repost, and
// derive the ID from the record that it responds to. The echo example does this,
// and follows these rules:
//
//   - Read up to Joined.Head before responding, and skip messages that an earlier
//     run has already responded to.
//   - Pass the newest sequence number read as Repost's seen argument. The shard
//     searches the room for a duplicate from there on, for every message.
//   - Keep only a few responses in flight, so that seen stays recent.
//   - Treat SendFailed with comms.CodeConflict as success: an earlier run stored a
//     different text under that ID.
//
// # Accounts
//
// The command "px user register NAME" registers a name and creates its key, so
// that nobody else can use the name. Pass the key as Options.Key. In package
// client/profile, Key finds it on the same device, and ReadKey reads a copy of
// the key file. With an account, a bot can edit and delete its messages, join
// private rooms and own rooms. A room owner can also delete other users'
// messages; see [Session.SaidBy].
//
// # Exports for px's own servers
//
// Applications can ignore the following, which exist for px's router, gateway
// and administrative commands:
//
//   - [Relay], [NewRelay], [RelayOptions] and [Seat], the events [Seated],
//     [Unseated] and [Said], and [Message.Line]. A router uses them to proxy
//     clients that cannot connect to shards.
//   - Options.Vouch and [Session.NewHookBy], which require the cluster secret.
package client

// Implementation notes
//
// Read session.go first, then event_loop.go and room_state_machine.go.
//
// The event loop (event_loop.go) is the only goroutine that changes the session's
// state, and it never blocks on the network. Each connection (server_connection.go)
// adds two goroutines: a reader, which dials and passes events to the loop, and a
// writer for the commands that the loop queues. Close stops all of them and waits.
//
// To post, PostRecord adds the record to its room's outbox and wakes the loop. The
// loop's next step calls sendRecords, which converts the record to a command
// (pending_record.go) and sends it to the room's shard. The shard stores the record
// and broadcasts it to the room. When it comes back, handleShardEvent passes it to
// room.deliver, which removes it from the outbox and emits a Message with Mine set.
//
// If the shard hands the room over or crashes, the session locates the new owner
// (locate_shard.go), joins there at the position of the last delivered record, and
// resends the outbox with the same IDs.
//
// A Relay (router_relay.go) is a session that a router shares among all its relayed
// users. It works like any other, and also has the shard admit each user to each
// room.
//
// Joins, leaves and queries each have a response. They wait for it as a request
// (response_matching.go) in their connection's list.
//
// To add a record kind, add a case to command and recordOf in pending_record.go. To
// add a query, add a method that names its command and response type, as in
// room_cluster_queries.go.

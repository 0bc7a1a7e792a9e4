// Package chat drives a user's session for every front end (client/tui, client/web and client/plain): login and
// accounts, posting and the outbox, slash commands, history, read marks, private rooms, search, and saving the state on
// disk or in the cluster. It does not draw, read keys or run an event loop. Read controller.go first, then
// frontend_events.go and input_lines.go.
//
// # Driving a Controller
//
// A front end owns a state.State, an [Effects] and one goroutine, which makes every call to the [Controller]. Only
// Finish, Stop and Close wait for the network; other methods start an effect, whose result arrives on Effects.Results.
//
//	ctx, cancel := context.WithCancel(ctx)
//	var st state.State
//	effects := &chat.Effects{Ctx: ctx, Results: make(chan func())}
//	c := chat.New(&st, effects, &options)
//	c.Start()
//	for running {
//		select {
//		case e, ok := <-c.SessionEvents(): // a new channel after each login
//			if running = ok; ok {
//				c.Apply(e)
//			}
//		case result := <-effects.Results:
//			result()
//		case line := <-input:
//			c.RecordActivity()
//			c.Run(line, views)
//		case <-ticker.C: // a few times a second, unless focus is always reported
//			c.Tick()
//		}
//		st.Now = time.Now()
//		for _, e := range c.TakeEvents() { ... }
//		view := render(st)
//		st = st.Shown(view.Records) // only displayed records count as read
//		c.SetView(view)
//		c.FrameSent()
//		c.Maintain()
//	}
//	c.Finish()
//	c.Stop(cancel)
//	_, err := c.Close()
//
// Results appear in the state: lines in rooms, and errors and confirmations in State.Notice, which the front end
// clears. Everything else is an [Event]. The controller calls the front end only through what a call passes in ([Views],
// [ShowFunc]) and the functions in [Options]. The front end changes the parts of the state that describe its screen,
// such as drafts, scroll positions and overlays, and leaves the rest to the controller.
//
//   - Login. While State.Page is PageConnect, show State.Connect, and call EditLoginField and LogIn. If Connect.Known
//     is set, ask the user and call ConfirmKnownCluster.
//   - Input. Run runs any line. [Input] describes and submits the draft. While State.Pending has a destination, show
//     it, and call Input.Pick, Answer and Cancel. Describe and Send are for lines that the user's device keeps and may
//     repeat. Discard input while InputIsStale.
//   - Navigation. Use Open, OpenAt, JumpTo and ShowNewest, and call LoadAround after scrolling. [Search] and [Selection]
//     have their own methods.
//   - Attention. RecordActivity, RecordPresence and SetFocus decide what counts as read, and what causes an [Alert].
//
// A server that runs one controller per remote user sets Options.Remote, Options.LogIn and Options.Ping. If the device
// keeps its own outbox and may reconnect, as in client/web, see also TakeOutcomes and device_reconnect.go.
//
// A front end that has logged in by itself, such as line mode, calls Adopt instead of Start. [Limits] turns off the work
// that it does not want, and Options.WrapCommands replaces the effects that need a screen.
//
// # From Enter to the stored message
//
//  1. Resolve (input_lines.go). Input.Submit passes the draft to Input.Resolve, which returns a pending.Intent: the
//     exact line to run, and whether it is refused, opens a place (a room or a conversation), needs a lookup (data from
//     the cluster, such as a user's name) or needs the user's answer to a question. A front end without a draft calls
//     Input.Resolve and Input.Enter itself.
//  2. Run or wait (Input.enter). A refused line is listed as not sent. A line waits in a pending.Destination if it opens
//     a place, needs a lookup or an answer, or needs the room for which earlier lines wait; see the states below.
//     Input.advance runs those lines in order. Any other line, such as /help, runs at once.
//  3. Dispatch (slash_commands.go). commands.runIntent calls command.Run, which parses the line and calls a method of
//     the type commands. For text, that is commands.Post, which leads to Controller.post.
//  4. Post (post_messages.go). Controller.post rejects the text if it is invalid, or if the user has left the room.
//     Otherwise it passes the record to the session with postRecord, and adds a line to Room.Waiting. If the room is not
//     joined, is unreachable or is in slow mode, or if an earlier message or action waits (Controller.mustQueue), it only
//     adds the line, and Queue.Step (action_queue.go) passes it later. Until then the user can edit or delete it.
//  5. Acknowledge (session_events.go). The session resends the record until its shard responds. Controller.Apply then
//     gets a client.Message with the same ID, and State.Apply moves the line to Room.Lines. After a client.SendFailed,
//     the line stays in Room.Waiting, marked as failed, and /retry sends it again.
//
// # States of the input
//
// State.Pending.Destination has the state, and destination.go the transitions. If the user opens another place while lines
// wait, their destination continues in the background (State.Pending.Destinations), and a new one takes over the input.
//
//   - Direct: there is no destination, and lines run in the active room.
//   - Opening (pending.PhaseOpening): a line such as /dm or /create has asked for a place that is not known yet, and
//     later lines wait for it. The state ends once the room's name is known. Text then awaits the join as in step 4.
//   - Arrived (pending.PhaseArrived): the place is open, but the first line needs a lookup or an earlier message. The
//     input becomes direct when all lines have run.
//   - Asking (Destination.Question, in either of these phases): the first line needs Input.Answer or Input.Cancel.
//   - Failed (pending.PhaseFailed): the place did not open, or the active room was lost. Text is listed in
//     State.Pending.NotSent, and goes to no room until the user chooses one.
//
// An edit of a message that is not stored yet waits by itself (pending.PhaseParked), and later lines pass it.
//
// # Inside
//
// History loading (history_loading.go), read marks (read_marks_sync.go), persistence (save_state.go) and search
// (search.go) each have a type that owns its fields. A slash command is declared in client/command, and takes effect in
// a method of the type commands (slash_commands.go, room_commands.go, account_commands.go).
//
// # What users can rely on
//
//   - Text goes to the room that the user chose last. If that room does not open, nothing is sent.
//   - A line with two readings, such as "/edit 3 apples", asks. So do /join, /dm #ROOM and /share if the name fits
//     several rooms. Other commands and scripts prefer a room's name to another room's title. After a change of
//     title, a running client also checks the previous title.
//   - A user's messages in a room keep their order. Deletions, reactions and moderation can overtake them, and
//     archiving and leaving wait for them. A removal from a private room takes effect before later text is sent there.
//   - In slow mode, up to three messages can wait. If the user leaves or quits, the shard posts them, unless it crashes
//     first.
//   - Quitting waits up to 5 s, and lists what remains. The next start sends messages, edits, deletions, reactions and
//     a waiting /schedule or cancellation.
//   - Moderation and settings require a retry after a minute offline or a restart. Without a response in 30 s (2
//     minutes for /purge), they are listed as not confirmed.
//   - A message is read once its last line has been displayed; one that addresses the user also requires its first
//     line. A message for the user that arrives on an idle screen stays marked on the other devices.
//   - A command whose target message is deleted while the user types is rejected. An unknown or malformed command stays
//     in the input, and the lines that wait behind an unknown one are not sent.
//   - In a poll with a link or code, or with spaces around one |, every | needs spaces around it. If the text itself
//     contains a |, line breaks separate the answers.
package chat

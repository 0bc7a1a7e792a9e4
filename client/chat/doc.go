// Package chat drives a user's session for an interactive front end: login and accounts, posting and the outbox, slash
// commands, history, read marks, private rooms, search, and saving the state on disk or in the cluster. It does not
// draw, read keys or run an event loop. Read controller.go first, then frontend_events.go and input_lines.go.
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
// # Inside
//
// History loading (history_loading.go), read marks (read_marks_sync.go), persistence (save_state.go) and search
// (search.go) each have a type that owns its fields. A slash command is declared in client/command, and takes effect in
// a method of the type commands (slash_commands.go, room_commands.go, account_commands.go).
//
// # Operations without a Controller
//
// Line mode (client/plain) receives a session that is already logged in, waits for each request and keeps no history,
// so it has its own loop. It shares [Queue] and the package-level functions, such as [LogIn] and [SetFact].
package chat

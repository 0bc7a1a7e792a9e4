// Package tui is the interactive chat client: it turns key presses into state changes and draws the state. It does
// not define the state (client/state) or drive the session (the controller, client/chat).
// Read tui.go first, then event_loop.go.
//
// Input: tcell delivers each key to the UI goroutine (run, in event_loop.go), which looks up its action in the
// configurable bindings (key_actions.go). An action changes the state or calls the controller, which starts effects:
// goroutines that wait for a server and return a function for the UI goroutine to run. Enter calls Controller.Submit
// (submitInput, in app.go), which posts the line or runs its command. For commands that open a view, app implements
// chat.Views.
//
// Output: at most 60 times a second the state is drawn into a canvas (draw.go), and the cells that differ from the
// previous frame are sent to the terminal. Controller.Maintain then loads missing records and saves drafts and unsent
// messages. Package internal/view lays out and draws the chat page; the connect page and the overlays have their own
// types (connect_page.go, help.go, command_palette.go, searchresults.go). To regenerate the README's screenshots, run
// go test ./client/tui -run Pictures -update.
//
// A message counts as read only once it has been drawn. All text from the network passes through markup.Clean before
// it reaches the screen, the window title or a notification.
//
// At startup, the rooms of the previous run are drawn from the profile before any server has responded.
// Messages written without a session are queued in the state, and posted in order once their room is joined.
//
// The goroutines are the UI goroutine, which owns app, tcell's input reader, and the effects. Run waits for all of
// them.
//
// One process can run many clients, each on the term.Terminal of a remote user; Options.Terminal lists their
// restrictions. Their state is saved in the cluster instead of on disk.
//
// The line-mode client is client/plain.
//
// # Input that arrives at once
//
// Keys that a user types while an SSH connection stalls arrive at once, and so does a paste that the terminal does not
// mark. One line counts as typed, as do up to 20 with Backspace, a cursor key or a shortcut. More than 20 lines or 4
// KiB without such keys count as pasted. For any other lines, the client asks. Outside lists, three Up or Down keys
// that arrive at once count as the mouse wheel. In tmux over SSH, the keypad's Enter sends only if TERM starts with
// tmux.
//
// The Enter that closes a list, the finder or the help never sends the draft: the client ignores a held Enter, and a
// second one that follows at once.
package tui

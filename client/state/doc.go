// Package state is the model of the full-screen, line-mode and web clients: rooms,
// messages, drafts, unread counts and unsent messages.
// Most methods take a State and return a modified copy. All copies share
// State.Profiles, and the destinations and actions in State.Pending, which are
// changed in place: State.Edit, for example, changes the draft of the input's
// destination in every copy. The package does no drawing, networking or file
// access, and has no clock; client/chat and the front end do all that, and the
// front end sets State.Now.
// Read state.go first, then apply_events.go.
//
// When the user types "hello" and presses Enter, client/chat passes the line to
// command.Run. It is not a command, so Run calls Post. The controller passes the
// message to its session and calls State.Posted, which adds a Line marked Queued
// to Room.Waiting. Later the session emits a client.Message with the same ID, and
// State.Apply moves the line to the room's Lines, marked Stored. If the client
// exits before that, State.Save puts the message into Saved.Outbox, and
// State.Restore brings it back at the next start.
//
// The package starts no goroutines. Other goroutines may read a copy of a State,
// except State.Pending, but only one may derive new states from it; see State.
//
// To add a record kind, validate its text in CheckText and format it in
// Line.DisplayText.
package state

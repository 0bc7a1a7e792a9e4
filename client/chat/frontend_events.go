package chat

import (
	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
)

// Event is something for the front end to act on that the state does not express; see Controller.TakeEvents. A front
// end may ignore any event.
type Event interface{ event() }

// Alert asks for the user's attention. Its texts come from other users and are not sanitized.
type Alert struct {
	Ring  bool // ring the bell
	Show  bool // show a desktop notification
	Title string
	Room  string // the room to open for the alert
	Seq   uint64 // the message; 0 if the alert is not about one
	Due   int64  // the time of a reminder, in Unix milliseconds; 0 for other alerts

	text    string
	message comms.Record
}

// Body returns the text of the notification. Most alerts of a busy room are never shown, so it is computed only now.
func (a Alert) Body() string {
	if a.Seq == 0 {
		return a.text
	}
	return markup.Excerpt(a.message, alertBytes)
}

// NoticeChanged reports that State.Notice has been set, possibly to the same text, so its display time starts again.
// IsError is false for a confirmation or a hint.
type NoticeChanged struct {
	Text    string
	IsError bool
}

// Output is a line for a front end that prints: a command's output, or a notice about the bots in a room. A screen
// finds the same text in the state.
type Output struct{ Text string }

// SaveFailed reports that /save has not saved all files. An Output has the reason.
type SaveFailed struct{}

// ConfigChanged reports that Controller.Config has changed.
type ConfigChanged struct{}

// ClusterChanged reports that the rooms now belong to a different cluster. Text that the front end holds outside the
// state must not become a draft in them.
type ClusterChanged struct{}

// DeviceLinkCreated carries a link that adds a browser to the user's account, for display as a QR code.
type DeviceLinkCreated struct{ Link string }

func (DeviceLinkCreated) event() {}
func (Alert) event()             {}
func (NoticeChanged) event()     {}
func (Output) event()            {}
func (SaveFailed) event()        {}
func (ConfigChanged) event()     {}
func (ClusterChanged) event()    {}

// emit queues an event for TakeEvents.
func (c *core) emit(e Event) { c.events = append(c.events, e) }

// TakeEvents returns the events that have occurred since the last call, oldest first.
func (c *Controller) TakeEvents() (events []Event) {
	events, c.events = c.events, nil
	return events
}

package client

import "positivity-exchange/comms"

// Pending is a record that is to be posted, or that was posted but is not yet acknowledged.
type Pending struct {
	Room, ID, Content string
	Seen              uint64 // the room's newest known sequence number when the record was first sent
	Topic             bool   // equivalent to Kind == comms.KindTopic
	Kind              string // comms.KindMessage (the default), or comms.KindTopic to set the topic to Content
	Answers           uint64 // sequence number of the message replied to, or 0; build a reply's Content with comms.Answer.Content
	AnswersTime       int64  // the Time of that message, or 0; see comms.SendMessage
	InThread          bool   // display the reply only in its thread, and not in the room; see comms.SendMessage

	File comms.File // the attached file, which is stored under this record's ID; see Session.Upload
	Here bool       // notify the users who are in the room; Content must contain @here. See comms.SendMessage

	Everyone bool // notify all members of the room; Content must contain @channel or @everyone. See comms.SendMessage
	Literal  bool // Content is a program's output, which clients display without formatting

	AfterFile string // ID of the file, posted just before, with which this record forms one message; see comms.SendMessage
	NoWait    bool   // fail instead of waiting for slow mode; see comms.SendMessage
	IsNew     bool   // the caller has chosen ID, but has never posted it, so this is no retry
}

// outgoing is an unacknowledged record.
type outgoing struct {
	Pending
	afterChange uint64       // changeQueues.count when the record was posted
	sentBefore  bool         // sent at least once, possibly by an earlier session; later sends are marked as retries
	caller      chan outcome // receives the outcome for Session.Send; nil if no call is waiting
	seat        *Seat        // the relayed author's room membership; nil outside a Relay
	forwarded   bool         // a Relay has sent the record, and only the author's client may retry it
}

// outcome is the result of posting a record.
type outcome struct {
	message Message // the stored record
	err     error   // the permanent rejection; nil if stored
	retry   int64   // the rejection's retry delay in milliseconds; set only in a Relay
}

// A new record kind needs a case in command if applications can post it, and in recordOf if it has its own event
// type.

// command returns the command that stores the record, or nil if its kind cannot be posted.
func (p Pending) command(repeat bool) comms.Command {
	switch p.Kind {
	case comms.KindMessage:
		return comms.SendMessage{
			Room: p.Room, Content: p.Content, ID: p.ID, Again: repeat, Seen: p.Seen,
			Answers: p.Answers, AnswersTime: p.AnswersTime, InThread: p.InThread, File: p.File, Here: p.Here, Everyone: p.Everyone,
			AfterFile: p.AfterFile, NoWait: p.NoWait, Literal: p.Literal,
		}
	case comms.KindTopic:
		return comms.SetTopic{Room: p.Room, Topic: p.Content, ID: p.ID, Again: repeat, Seen: p.Seen}
	}
	return nil
}

// recordOf returns the room and record that an event carries, if any. An event of unknown type yields a record
// without a Kind, which advances the sequence but is not shown.
func recordOf(e comms.Event) (room string, rec comms.Record, ok bool) {
	switch e := e.(type) {
	case comms.UserMessage:
		return e.Room, e.Record(), true
	case comms.TopicChanged:
		return e.Room, e.Record(), true
	case comms.UnknownEvent:
		return e.Room, comms.Record{Seq: e.Seq, Epoch: e.Epoch}, e.Room != "" && e.Seq > 0
	}
	return "", comms.Record{}, false
}

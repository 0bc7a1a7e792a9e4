package syntax

import (
	"slices"
	"strings"
	"unicode"
)

// Scope is where a command runs. Every row of the table must have one.
type Scope int

// Scopes of commands.
const (
	OnScreen Scope = iota + 1 // waits for its room, and is dropped if the user has gone elsewhere by then
	InRoom                    // waits for its room, and runs there even if the user has gone elsewhere
	Anywhere                  // needs no room
)

// Place is what a command opens. The lines that follow the command are meant for that place.
type Place int

// Places that commands open.
const (
	NoPlace Place = iota
	Room          // the room that the first argument leads to
	Thread        // a thread of the same room, unless the command has a text
)

// Target is what a command acts on. command.Resolver describes it, and makes it explicit.
type Target int

// Targets of commands. A message is given by its number, or is the selected one, or else is as commented.
const (
	NoTarget        Target = iota
	OwnMessage             // the user's newest; the command destroys its text
	MessageForUser         // the newest that addresses the user
	OthersMessage          // the newest by another user
	NewestMessage          // the newest
	MessageAndPlace        // the newest, followed by a room or a user
	MessageAndTime         // the newest, followed by a time
	NoteAndTime            // like MessageAndTime, unless the line has the text of a new note
	OptionalMessage        // none
	Selection              // the handler chooses a message, and does not change its text
	User
	UserAndTime // a duration may follow the name
	Users       // separated by spaces or commas
	Recipients  // users separated by commas, or a #room, which is not opened
	Topic
	NewRoom
)

// Carries is the part of a command's arguments that the user would have to write again if the line were lost.
type Carries string

// The values are also those of the web client.
const (
	NoText         Carries = ""
	AllText        Carries = "all"
	TextAfterFirst Carries = "rest" // what follows the first argument
)

// Row returns the line's row of the command table. A message has one without a name.
func (p Parsed) Row() Command {
	if command, ok := Lookup(p.Command); ok {
		return command
	}
	return Command{Runs: InRoom, Text: AllText}
}

// Opens returns what the line is meant to open, even if its arguments are missing or invalid.
func (p Parsed) Opens() Place {
	row := p.Row()
	postsInRoom := row.Target == Recipients && strings.HasPrefix(p.Args, "#")
	postsInThread := row.Opens == Thread && p.HasText()
	if postsInRoom || postsInThread {
		return NoPlace
	}
	return row.Opens
}

// MayMeanLastMessage reports whether the line names no message, and would act on one that the user has just sent.
func (p Parsed) MayMeanLastMessage() bool {
	seq, _ := CutNumber(p.Args)
	switch p.Row().Target {
	case OwnMessage, NewestMessage, MessageAndPlace, MessageAndTime, NoteAndTime:
		return seq == 0
	default:
		return p.Command == "thread" && seq == 0
	}
}

// TakesMessage reports whether the command can act on a message.
func (p Parsed) TakesMessage() bool {
	return !slices.Contains([]Target{NoTarget, User, UserAndTime, Users, Recipients, Topic, NewRoom}, p.Row().Target)
}

// ChangesMessage reports whether the command changes a message, and posts none.
func (p Parsed) ChangesMessage() bool {
	return slices.Contains([]string{"edit", "delete", "react", "vote", "pin"}, p.Command)
}

// IsUrgent reports whether the command limits harm, and so passes the lines that wait for a message.
func (p Parsed) IsUrgent() bool {
	return slices.Contains([]string{"delete", "ban", "kick", "unban", "mute", "unmute", "purge"}, p.Command)
}

// RemovesReader reports whether the command ends a user's access to the room.
func (p Parsed) RemovesReader() bool { return p.Command == "ban" || p.Command == "kick" }

// ChecksConnection reports whether the line has a text, and requires a connection although its row does not.
func (p Parsed) ChecksConnection() bool {
	return p.HasText() && slices.Contains([]string{"also", "remind", "share", "status"}, p.Command)
}

// IsBoundToRoom reports whether the command would change something else in another room.
func (p Parsed) IsBoundToRoom() bool {
	if seq, _ := CutNumber(p.Args); p.Command == "upload" || p.Command == "remind" {
		return seq != 0
	}
	return p.TakesMessage() || p.IsUrgent() || slices.Contains([]string{"topic", "title", "schedule"}, p.Command)
}

// UsesRoomContent reports whether the line's effect can depend on the messages or users that its room has loaded.
func (p Parsed) UsesRoomContent() bool {
	return p.TakesMessage() || slices.Contains([]string{"copy", "files", "search", "users"}, p.Command)
}

// HasText reports whether the line carries the user's text or files.
func (p Parsed) HasText() bool {
	carries := p.Row().Text
	return carries == AllText || carries == TextAfterFirst && strings.ContainsFunc(p.Args, unicode.IsSpace)
}

package command

import (
	"slices"
	"strings"
	"unicode"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// In "#Design Review looks good", the room may be #design or the one titled "Design Review". A public room can also have
// the name under which a private one is displayed. Text must not reach the wrong room, so px asks in such cases.

// maxTitleWords limits how many words of a text are compared with titles.
const maxTitleWords = 8

// roomReading is a way to split a line into a room and a text.
type roomReading struct{ room, text string }

// listLookup is the Intent.Lookup for the public rooms.
const listLookup = "\nrooms"

// needsRoomList reports whether a typed name could mean one of the user's rooms that the state lacks.
func (r Resolver) needsRoomList(typed string) bool {
	_, isLookedUp := r.State.Lookups[listLookup]
	return !isLookedUp && !r.IsOffline && !comms.IsPrivate(syntax.RoomName(typed)) && r.State.LacksOwnRooms()
}

// roomReadings returns the user's rooms that name may mean, alone or with the first words of text. If one of them is
// private, other public rooms count too, because any user can add another to a private room with any name.
func roomReadings(st state.State, name, text string) (readings []roomReading) {
	for range maxTitleWords {
		query := state.NewRoomQuery(name)
		for _, r := range st.Rooms {
			isListed := slices.ContainsFunc(readings, func(other roomReading) bool { return other.room == r.Name })
			if (st.IsOwn(r) || !comms.IsPrivate(r.Name)) && !isListed && query.Match(r) >= state.MatchesTitle {
				readings = append(readings, roomReading{r.Name, text})
			}
		}
		if text = strings.TrimSpace(text); text == "" {
			break
		}
		end := strings.IndexFunc(text+" ", unicode.IsSpace)
		name, text = name+" "+text[:end], strings.TrimSpace(text[end:])
	}
	if slices.ContainsFunc(readings, func(reading roomReading) bool { return comms.IsPrivate(reading.room) }) {
		return readings
	}
	return slices.DeleteFunc(readings, func(reading roomReading) bool { return !st.IsOwn(st.Room(reading.room)) })
}

// askWhichRoom returns the question between several readings. resolve returns the line that a reading runs.
func askWhichRoom(readings []roomReading, resolve func(roomReading) state.Intent) state.Intent {
	question := state.Intent{Does: "Which room do you mean?"}
	for _, reading := range readings {
		intent := resolve(reading)
		if intent.Lookup != "" {
			return intent
		}
		question.Options = append(question.Options, state.Option{Label: "#" + reading.room + ": " + intent.Does, Line: intent.Line, IsExact: true})
	}
	return question
}

// resolvePost describes "/dm #ROOM TEXT".
func (r Resolver) resolvePost(name, text string) state.Intent {
	if r.needsRoomList(name) {
		return state.Intent{Lookup: listLookup}
	}
	room, err := r.State.FindRoom(name)
	if err != nil {
		return refusal("%v", err)
	}
	post := func(reading roomReading) state.Intent {
		return state.Intent{Line: strings.TrimSpace("/dm #" + reading.room + " " + reading.text), Does: "Post in " + r.State.MarkedLabel(reading.room)}
	}
	switch readings := roomReadings(r.State, name, text); {
	case len(readings) > 1:
		return askWhichRoom(readings, post)
	case len(readings) == 1 && readings[0].text != text:
		return post(readings[0])
	}
	return state.Intent{Does: "Post in " + r.State.MarkedLabel(room)}
}

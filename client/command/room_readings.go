package command

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// In "#Design Review looks good", the room may be #design or the one titled "Design Review". A public room can also have
// the name under which a private one is displayed. Text must not reach the wrong room, so px asks in such cases.

// maxTitleWords limits how many words of a text are compared with titles.
const maxTitleWords = 8

// roomReading is a way to split a line into a room and a text.
type roomReading struct{ room, text string }

func (r roomReading) isPrivate() bool { return comms.IsPrivate(r.room) }

// lookupForRoom returns the Intent.Lookup for the rooms on which the roomReadings of a line may depend, unless the
// state has them.
func (r Resolver) lookupForRoom(name, text string) pending.Lookup {
	switch _, isLookedUp := r.State.Lookups[pending.LookUpRooms.Of("")]; {
	case r.IsOffline, comms.IsPrivate(syntax.RoomName(name)):
	case r.IsLoadingRooms:
		return pending.AwaitOwnRooms.Of("")
	case isLookedUp, r.State.Server.External:
	case r.State.LacksOwnRooms(), mayHavePublicNamesake(r.State, name, text):
		return pending.LookUpRooms.Of("")
	}
	return pending.Lookup{}
}

// mayHavePublicNamesake reports whether a line may mean a room by anything but its unique name.
func mayHavePublicNamesake(st state.State, name, text string) bool {
	return slices.ContainsFunc(roomReadings(st, name, text), func(reading roomReading) bool {
		return state.NewRoomQuery(name).Match(st.Room(reading.room)) != state.MatchesName
	})
}

// roomReadings returns the rooms that name may mean, alone or with the first words of text: the user's own, and the one
// that the command would take without a question. If one of them is private, all public rooms count, because any user
// can add another to a private room with any name.
func roomReadings(st state.State, name, text string) (readings []roomReading) {
	best := st.ResolveRoom(name)
	for range maxTitleWords {
		for _, r := range st.RoomsNamed(name) {
			isListed := slices.ContainsFunc(readings, func(other roomReading) bool { return other.room == r.Name })
			if (st.IsOwn(r) || !comms.IsPrivate(r.Name)) && !isListed {
				readings = append(readings, roomReading{r.Name, text})
			}
		}
		if text = strings.TrimSpace(text); text == "" {
			break
		}
		end := strings.IndexFunc(text+" ", unicode.IsSpace)
		name, text = name+" "+text[:end], strings.TrimSpace(text[end:])
	}
	if slices.ContainsFunc(readings, roomReading.isPrivate) {
		return readings
	}
	return slices.DeleteFunc(readings, func(reading roomReading) bool {
		return reading.room != best && !st.IsOwn(st.Room(reading.room))
	})
}

// isInDoubt reports whether a text needs a question about its room. Without a connection, the user may have entered a
// namesake on another device.
func (r Resolver) isInDoubt(name string, readings []roomReading) bool {
	return len(readings) > 1 || (len(readings) == 1 && r.IsOffline && !comms.IsPrivate(syntax.RoomName(name)))
}

// askWhichRoom returns the question about some readings. resolve returns the line that a reading runs.
func askWhichRoom(st state.State, readings []roomReading, resolve func(roomReading) pending.Intent) pending.Intent {
	question := pending.Intent{Does: "Which room do you mean?"}
	if len(readings) == 1 {
		question.Does = "Not connected, so your room list may be outdated. Do you mean this room?"
	}
	for _, reading := range readings {
		if st.ResolveRoom(reading.room) != reading.room { // No command can name it, because the user's private room wins.
			label := "#" + reading.room + ": cancel; to join this public room, choose it in the finder or under /rooms"
			question.Options = append(question.Options, pending.Option{Label: label})
			continue
		}
		intent := resolve(reading)
		if intent.Lookup.IsNeeded() {
			return intent
		}
		kind := "public"
		if reading.isPrivate() {
			kind = "private"
		}
		label := fmt.Sprintf("#%s (%s): %s", reading.room, kind, intent.Does)
		question.Options = append(question.Options, pending.Option{Label: label, Line: intent.Line, IsExact: true})
	}
	return question
}

// resolvePost describes "/dm #ROOM TEXT".
func (r Resolver) resolvePost(name, text string) pending.Intent {
	room, err := r.State.FindRoom(name)
	if err != nil {
		return refusal("%v", err)
	}
	asTyped := pending.Intent{Does: "Post in " + r.State.MarkedLabel(room)}
	if asTyped.Lookup = r.lookupForRoom(name, text); asTyped.Lookup.IsNeeded() {
		return asTyped
	}
	post := func(reading roomReading) pending.Intent {
		return pending.Intent{Line: strings.TrimSpace("/dm #" + reading.room + " " + reading.text), Does: "Post in " + r.State.MarkedLabel(reading.room)}
	}
	switch readings := roomReadings(r.State, name, text); {
	case r.isInDoubt(name, readings):
		return askWhichRoom(r.State, readings, post)
	case len(readings) == 1 && readings[0].text != text:
		return post(readings[0])
	}
	return asTyped
}

package demo

import (
	"fmt"
	"strings"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/resources"
)

const (
	// Room is the room in which users post commands.
	Room = "demo"
	// HostName is the username of the host bot. The account's key exists only in the demo's memory.
	HostName = "host"

	topic           = "type kill, freeze, drain, add or help"
	retention       = time.Hour
	roomCount       = 120
	simulatedPrefix = "sim-"
	readerName      = simulatedPrefix + "reader" // reads all rooms and never posts
)

// senderNames returns the names of the simulated users who post.
func senderNames() []string {
	return strings.Fields("sim-bob sim-eve sim-ivo sim-mia sim-raj sim-zoe")
}

// phrases returns the simulated messages. None of the messages mentions the cluster's state, which the simulated users
// cannot know.
func phrases() []string {
	return []string{
		"good morning, all", "coffee is ready", "lunch at twelve?", "count me in", "main is green again",
		"who has my umbrella?", "the tomatoes are ripe", "back in five minutes", "that was a good talk", "I found the typo",
		"rain at last", "thanks, that works", "anyone for chess later?", "the cat is on my keyboard", "tea, anybody?",
		"the notes are done", "what a sunset",
	}
}

// pulseRoom returns the name of the room to which the demo posts messages in order to measure latency. It shares a
// partition with #demo, so both move together.
func pulseRoom() string {
	for n := 1; ; n++ {
		if name := fmt.Sprint("pulse-", n); membership.Partition(name) == membership.Partition(Room) {
			return name
		}
	}
}

// allRooms lists the cluster's rooms: Room and pulseRoom first, then px's default rooms, then more up to roomCount.
func allRooms() ([]resources.Room, error) {
	usual, err := resources.Rooms()
	rooms := []resources.Room{{Name: Room, Description: topic}, {Name: pulseRoom(), Description: "Used to measure how long #demo pauses; always on the same shard as #demo"}}
	for _, r := range usual {
		rooms = append(rooms, resources.Room{Name: r.Name, Description: "Simulated chat. /join demo to kill a server"})
	}
	for n := 1; len(rooms) < roomCount; n++ {
		rooms = append(rooms, resources.Room{Name: fmt.Sprint("table-", n), Description: "Simulated chat"})
	}
	return rooms, err
}

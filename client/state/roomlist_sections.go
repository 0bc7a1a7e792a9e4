package state

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
)

// This file divides the room list into sections. Each room's comms.FactStar names its section, and a section exists while
// it has a room. There is no list of sections, so changes on two devices never have to be merged.

// Starred is the value of comms.FactStar for a starred room.
const Starred = "yes"

// SectionKind distinguishes the built-in sections from each other, and from those that the user has named.
type SectionKind int

// Kinds of sections, from the top of the list.
const (
	SectionStarred SectionKind = iota
	SectionNamed
	SectionRooms
	SectionDirect
)

// Section is a part of the displayed room list.
type Section struct {
	Kind SectionKind
	Name string // only for SectionNamed
}

// Title returns the section's heading.
func (s Section) Title() string {
	return [...]string{SectionStarred: "Starred", SectionNamed: s.Name, SectionRooms: "Rooms", SectionDirect: "Direct messages"}[s.Kind]
}

// sortKey orders sections by kind, and then by name. The space keeps a name's leading digits apart from the kind's number.
func (s Section) sortKey() string { return strconv.Itoa(int(s.Kind)) + " " + displayname.Fold(s.Name) }

// Section returns the section of the displayed list to which a room belongs.
func (s State) Section(r *Room) Section {
	switch value := s.Personal.Value(comms.FactStar + r.Name); {
	case value == Starred:
		return Section{Kind: SectionStarred}
	case value != "":
		return Section{Kind: SectionNamed, Name: value}
	case r.IsDirect():
		return Section{Kind: SectionDirect}
	}
	return Section{Kind: SectionRooms}
}

// SectionName returns the name of a room's section, or "" if the room is in a built-in section.
func (p Personal) SectionName(room string) string {
	if p.Stars(room) {
		return ""
	}
	return p.Value(comms.FactStar + room)
}

// SectionRooms returns the sorted rooms of each named section. They may include rooms that the user has left, because
// a script that leaves a room does not remove it from its section.
func (p Personal) SectionRooms() map[string][]string {
	sections := map[string][]string{}
	for _, fact := range p.Facts() {
		if room, is := strings.CutPrefix(fact.Key, comms.FactStar); is && fact.Value != Starred {
			sections[fact.Value] = append(sections[fact.Value], room)
		}
	}
	return sections
}

// SectionNames returns the names of the sections that have a room which the user has not left, in the order of the list.
func (p Personal) SectionNames() []string {
	sections := p.SectionRooms()
	maps.DeleteFunc(sections, func(_ string, rooms []string) bool {
		return !slices.ContainsFunc(rooms, func(room string) bool { return !p.Entry(room).IsLeft })
	})
	names := slices.Sorted(maps.Keys(sections))
	sortBy(names, displayname.Fold)
	return names
}

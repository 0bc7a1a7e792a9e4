package client

import (
	"context"
	"errors"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
)

// CreateGroup creates a private room for group messages between the user and two to eight other accounts, and returns
// its name. Nobody can add further members. The room appears in the other members' clients with its first message.
func (s *Session) CreateGroup(ctx context.Context, users []string) (room string, err error) {
	members, err := group.Normalize(s.User(), users)
	if err != nil {
		return "", asRefusal(err)
	}
	room = group.NewRoom()
	if _, err := s.create(ctx, comms.CreateRoom{Room: room, Members: strings.Join(members, " ")}, comms.Person{}); err != nil {
		return "", err
	}
	facts, err := s.Facts(ctx, room)
	if err != nil {
		return "", err
	}
	if group.MembersIn(room, facts) == nil { // An older server has created an ordinary private room, which no client lists.
		return "", errors.New("the server runs an older version of px, which has no group messages; create a private room instead")
	}
	return room, nil
}

// Typing tells the clients in a direct conversation or a group that the user is typing. They receive a FactTold with the
// key comms.FactTyping. Nothing is stored.
func (s *Session) Typing(ctx context.Context, room string) error {
	_, err := s.setFact(ctx, comms.SetFact{Room: room, Key: comms.FactTyping, Live: true}, comms.Person{})
	return err
}

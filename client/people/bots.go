package people

import (
	"context"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// BotMark accompanies the name of a bot in plain text.
const BotMark = "[bot]"

// Label returns the text that describes a user after the username: the mark of a bot or an external account, and
// the display name.
func (p Profile) Label() string {
	if p.Bot {
		return strings.TrimSpace(BotMark + " " + p.Name)
	}
	return strings.TrimSpace(p.ExternalMark() + " " + p.Name)
}

// Bots looks up users, and returns those who are bots with an owner.
func (c *Cache) Bots(ctx context.Context, directory Directory, users ...string) (bots []comms.Profile, err error) {
	for page := range slices.Chunk(users, comms.MaxPage) {
		found, err := c.Fetch(ctx, directory, page...)
		if err != nil {
			return nil, err
		}
		bots = append(bots, slices.DeleteFunc(found, func(p comms.Profile) bool { return p.Owner == "" || p.Blocked })...)
	}
	return bots, nil
}

// BotNotice explains who can read what a bot reads. It returns "" if the account has no owner.
func BotNotice(p comms.Profile) string {
	switch {
	case p.Owner == "":
		return ""
	case p.Confined:
		return "@" + p.Owner + "'s bot " + p.User + " reads no private rooms or direct messages"
	}
	return ownersNotice([]string{"@" + p.Owner}, []string{p.User})
}

// BotNotices is BotNotice for the bots of a private room. It begins with all owners who can read the room, because a
// room's header may show only the first words.
func BotNotices(bots []comms.Profile) (notices []string) {
	var owners, readers []string
	for _, p := range bots {
		if p.Confined {
			notices = append(notices, BotNotice(p))
			continue
		}
		readers = append(readers, p.User)
		if !slices.Contains(owners, "@"+p.Owner) {
			owners = append(owners, "@"+p.Owner)
		}
	}
	if readers == nil {
		return notices
	}
	return slices.Insert(notices, 0, ownersNotice(owners, readers))
}

func ownersNotice(owners, bots []string) string {
	if len(bots) == 1 {
		return owners[0] + " can read what their bot " + bots[0] + " reads"
	}
	return strings.Join(owners, ", ") + " can read what their bots " + strings.Join(bots, ", ") + " read"
}

// BotsOf returns the names of a user's bots. On a public server, it requires an operator.
func BotsOf(ctx context.Context, directory Directory, owner string) (names []string, err error) {
	for q := (comms.ListPeople{}); ; {
		list, err := directory.People(ctx, q)
		for _, p := range list.People {
			if p.Owner == owner && !p.Blocked {
				names = append(names, p.User)
			}
		}
		if err != nil || list.Next == "" {
			return names, err
		}
		q.After = list.Next
	}
}

// Readers returns the sorted users who can read a private room.
func Readers(ctx context.Context, s *client.Session, room string) ([]string, error) {
	if pair := comms.RoomPeople(room); pair != nil {
		return pair, nil
	}
	facts, err := s.Facts(ctx, room)
	return roles.In(facts).Users(comms.RoleOwner, comms.RoleMember, comms.RoleMuted), err
}

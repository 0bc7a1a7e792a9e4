package botapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

type user struct {
	ID        string `json:"id"`
	Username  string `json:"username"`
	Nickname  string `json:"nickname"`
	FirstName string `json:"first_name"` // the whole display name
	LastName  string `json:"last_name"`
	Email     string `json:"email"`
	Roles     string `json:"roles"`
	IsBot     bool   `json:"is_bot"`
	DeleteAt  int64  `json:"delete_at"`
}

func (s *session) userObjects(people []comms.Profile) []user {
	users := []user{}
	for _, p := range people {
		u := user{ID: s.ids.user(p.User), Username: p.User, Nickname: p.Name, FirstName: p.Name, Roles: "system_user", IsBot: p.Bot}
		if p.Operator {
			u.Roles += " system_admin"
		}
		if p.External {
			u.Roles = "system_guest"
		}
		users = append(users, u)
	}
	return users
}

func (s *session) allPeople(ctx context.Context) (people []comms.Profile, err error) {
	for q := (comms.ListPeople{}); ; {
		list, err := s.People(ctx, q)
		people, q.After = append(people, list.People...), list.Next
		if err != nil || list.Next == "" {
			return people, err
		}
	}
}

// lookUpUsers returns the users with the given IDs or names, and omits unknown ones. A name without an account, such
// as a guest's, is known by its ID only, which the bot got from a post.
func (q *request) lookUpUsers(texts []string) ([]user, error) {
	var names, authors []string
	for _, text := range texts {
		name, err := q.bot.userOf(q.ctx, text)
		if err != nil && !errors.Is(err, errNotFound) {
			return nil, err
		}
		if comms.CheckUserName(name) == nil {
			names = append(names, name)
		}
		if _, _, isID := parseID(text); isID && err == nil {
			authors = append(authors, name)
		}
	}
	if len(names) == 0 {
		return []user{}, nil
	}
	list, err := q.bot.People(q.ctx, comms.ListPeople{Users: names})
	for _, name := range authors {
		if !slices.ContainsFunc(list.People, func(p comms.Profile) bool { return p.User == name }) {
			list.People = append(list.People, comms.Profile{User: name})
		}
	}
	return q.bot.userObjects(list.People), err
}

func (q *request) lookUpUser(text string) (user, error) {
	users, err := q.lookUpUsers([]string{text})
	if len(users) == 0 {
		return user{}, cmp.Or(err, error(errNotFound))
	}
	return users[0], err
}

func (q *request) getUser() (any, error) {
	if name := q.PathValue("username"); name != "" {
		return q.lookUpUser("@" + name)
	}
	return q.lookUpUser(q.PathValue("user_id"))
}

func (q *request) findUsers() (any, error) {
	texts, err := decode[[]string](q)
	if err == nil && (len(texts) == 0 || len(texts) > comms.MaxPage) {
		err = badRequest("the body must list 1 to %d users", comms.MaxPage)
	}
	if err != nil {
		return nil, err
	}
	return q.lookUpUsers(texts)
}

func (q *request) listUsers() (any, error) {
	for _, filter := range []string{
		"in_channel", "not_in_channel", "not_in_team", "without_team", "in_group", "inactive", "role", "roles", "team_roles",
	} {
		if q.URL.Query().Get(filter) != "" && q.isSet(filter) {
			return nil, statusError{http.StatusNotImplemented, "px does not support the filter " + filter}
		}
	}
	people, err := q.bot.allPeople(q.ctx)
	if errors.Is(err, client.ErrNotAllowed) && q.URL.Query().Has("in_team") { // matterbridge does not start without a list.
		self, err := q.lookUpUsers([]string{"me"})
		return pageOf(self, q.page()), err
	}
	return q.bot.userObjects(pageOf(people, q.page())), err
}

// requireSelf returns an error unless text names the bot.
func (q *request) requireSelf(text string) error {
	if self := q.bot.User(); text != "me" && text != self && text != q.bot.ids.user(self) {
		return statusError{http.StatusForbidden, "a bot can do this only for itself"}
	}
	return nil
}

// team stands for the whole server. Any ID or name selects it, because bots are configured with one.
type team struct {
	ID          string `json:"id"`
	Name        string `json:"name"`
	DisplayName string `json:"display_name"`
	Type        string `json:"type"`
	DeleteAt    int64  `json:"delete_at"`
}

func (s *session) team() team {
	return team{ID: teamID, Name: "px", DisplayName: cmp.Or(s.Server().Name, "px"), Type: "I"}
}

func (q *request) getTeam() (any, error) { return q.bot.team(), nil }

func (q *request) getTeamMember() (any, error) {
	u, err := q.lookUpUser(q.PathValue("user_id"))
	return map[string]string{"team_id": teamID, "user_id": u.ID, "roles": "team_user"}, err
}

func (q *request) listTeams() (any, error) {
	teams := pageOf([]team{q.bot.team()}, q.page())
	if q.isSet("include_total_count") && q.PathValue("user_id") == "" {
		return map[string]any{"teams": teams, "total_count": 1}, nil
	}
	return teams, nil
}

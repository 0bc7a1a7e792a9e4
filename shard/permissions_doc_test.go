package shard

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// documentedUsers are the columns of the permission table in the manual, with their roles in #go.
var documentedUsers = []struct{ user, role string }{{"olga", ""}, {"ada", comms.RoleOwner}, {"meg", comms.RoleMember}, {"pia", ""}, {"new", ""}, {"gus", ""}, {"eve", comms.RoleBanned}}

// seedAccounts stores the accounts of documentedUsers. All are two days old except that of "new", and gus is a guest.
func seedAccounts(t *testing.T, store *memlog.Store) {
	t.Helper()
	log, partition := store.Open(), membership.Partition(accounts.Room)
	owner, err := log.Acquire(t.Context(), partition, roomlog.Owner{}, roomlog.Owner{Name: "seed", Boot: "seed"})
	if err != nil {
		t.Fatal(err)
	}
	records := []roomlog.Record{{Room: accounts.Room, Kind: roomlog.KindCreated}}
	for _, who := range documentedUsers {
		entry := comms.Fact{Key: who.user, Value: fmt.Sprint(accountKey(who.user), " since:", time.Now().Add(-48*time.Hour).UnixMilli())}
		switch who.user {
		case "gus":
			continue
		case "new":
			entry.Value = fmt.Sprint(accountKey(who.user), " since:", time.Now().UnixMilli())
		case "olga":
			entry.Value += " operator"
		}
		records = append(records, roomlog.Record{Room: accounts.Room, Kind: roomlog.KindName, Seq: uint64(len(records)), Epoch: owner.Epoch, User: "seed", ID: entry.Key, Content: roomlog.SetContent("claim "+entry.Key, entry)})
	}
	if err := log.Append(t.Context(), partition, owner.Epoch, records); err != nil {
		t.Fatal(err)
	}
	if err := log.Release(t.Context(), partition, owner.Epoch, roomlog.Release{}); err != nil {
		t.Fatal(err)
	}
}

// TestDocumentedPermissionsMatchBehaviour tries every cell of the permission table in the manual.
func TestDocumentedPermissionsMatchBehaviour(t *testing.T) {
	page, err := os.ReadFile("../resources/docs/moderation.md")
	if err != nil {
		t.Fatal(err)
	}
	store := memlog.NewStore()
	seedAccounts(t, store)
	addr := serveOn(t, store.Open())
	operator, victim := loginOperator(t, addr), login(t, addr, "victim")
	victim.join("go", nil)
	clients := make([]*testClient, len(documentedUsers))
	for i, who := range documentedUsers {
		if clients[i] = loginAs(t, addr, who.user, accountKey(who.user), ""); who.user == "gus" {
			clients[i] = login(t, addr, who.user)
		}
		if who.role != "" {
			operator.setFact(comms.FactRole+who.user, who.role)
		}
		clients[i].send(comms.JoinRoom{Room: "go"})
	}
	say := func(string) comms.Command {
		return comms.SendMessage{Room: "go", ID: comms.NewSessionID(), Content: "hi"}
	}
	acts := map[string]struct {
		speak string // value of comms.FactGuests during the action
		by    func(user string) comms.Command
	}{
		"read": {by: func(string) comms.Command { return comms.History{Room: "go", Limit: 1, Tag: "t"} }},
		"post and change the topic": {by: func(string) comms.Command {
			return comms.SetTopic{Room: "go", ID: comms.NewSessionID(), Topic: "tea"}
		}},
		"post after `/speak accounts`": {comms.SpeakNames, say},
		"post after `/speak known`":    {comms.SpeakKnown, say},
		"post after `/speak members`":  {comms.SpeakMembers, say},
		"grant roles, ban users, change settings, archive the room": {by: func(user string) comms.Command {
			return comms.SetFact{Room: "go", Key: comms.FactRole + "banned-by-" + user, Value: comms.RoleBanned, Tag: "t"}
		}},
		"delete other users' messages": {by: func(string) comms.Command {
			return comms.SetFact{Room: "go", Key: comms.DeletionOf(victim.post(comms.NewSessionID(), "spam")).Key, Tag: "t"}
		}},
		"see a private room without being in it": {by: func(string) comms.Command { return comms.History{Room: privateRoom, Limit: 1, Tag: "t"} }},
	}
	if code := operator.errorCode(comms.CreateRoom{Room: privateRoom}); code != "" {
		t.Fatal(code)
	}
	_, table, _ := strings.Cut(string(page), "| Permission | ")
	table, _, _ = strings.Cut(table, "\n\n")
	lines := strings.Split(table, "\n")[2:]
	if len(lines) != len(acts) {
		t.Errorf("the table has %d rows, and the test %d", len(lines), len(acts))
	}
	for _, line := range lines {
		cells := strings.Split(strings.Trim(line, "| "), " | ")
		act, known := acts[cells[0]]
		if !known || len(cells) != len(clients)+1 {
			t.Errorf("the row %q is unknown or has the wrong number of columns", cells[0])
			continue
		}
		operator.setFact(comms.FactGuests, act.speak)
		for i, by := range clients {
			got := "no"
			if by.isAllowed(act.by(documentedUsers[i].user)) {
				got = "yes"
			}
			if got != cells[i+1] {
				t.Errorf("%s: %s: %s, and the page says %s", cells[0], documentedUsers[i].user, got, cells[i+1])
			}
		}
	}
}

// isAllowed sends a command and reports whether it succeeds. It skips unrelated events.
func (c *testClient) isAllowed(command comms.Command) bool {
	c.t.Helper()
	c.send(command)
	var id string
	switch command := command.(type) {
	case comms.SendMessage:
		id = command.ID
	case comms.SetTopic:
		id = command.ID
	}
	for {
		switch e := c.next().(type) {
		case comms.Error:
			if e.ID == id && (id != "" || e.Tag != "") {
				return false
			}
		case comms.UserMessage:
			if id != "" && e.ID == id {
				return true
			}
		case comms.TopicChanged:
			if id != "" && e.ID == id {
				return true
			}
		case comms.Done, comms.HistoryPage:
			return true
		}
	}
}

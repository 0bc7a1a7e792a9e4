package accounts

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlimit"
)

func TestStatedLimits(t *testing.T) {
	// times registers ada with the key "ada", and applies n changes.
	times := func(change func(id string) comms.ChangeName) func(int) error {
		return func(n int) error {
			d := New()
			mustApply(t, d, ofAda(comms.ClaimName, "ada"))
			return testlimit.Repeat(n, func(i int) error { return applyChanges(t, d, change(strings.Repeat("x", i+1))) })
		}
	}
	once := func(change func(n int) comms.ChangeName) func(int) error {
		return func(n int) error {
			_, err := invitingUsers(t).Change(change(n), time.Now())
			return err
		}
	}
	testlimit.Check(t, []testlimit.Limit{
		{"devices besides the first", 15, "16 devices", times(func(id string) comms.ChangeName { return ofAda(comms.AddKey, id) })},
		{"bots", 20, "20 bots", times(func(id string) comms.ChangeName {
			return comms.ChangeName{User: "bot-" + id, Do: comms.AddBot, By: "ada", Key: "ada", Value: id}
		})},
		{"tokens of a bot", 16, "16 tokens", times(func(id string) comms.ChangeName { return asUser("ada", comms.AddBot, id) })},
		{"uses of an invitation", 1000, "1 to 1000", once(func(n int) comms.ChangeName {
			return comms.ChangeName{User: comms.OperatorUser, Do: comms.Invite, Code: "many", Places: n}
		})},
		{"team name", 40, "40", once(func(n int) comms.ChangeName { return serverChange(comms.SetTeamName, strings.Repeat("é", n)) })},
		{"default rooms", 20, "20", once(func(n int) comms.ChangeName {
			rooms := ""
			for i := range n {
				rooms += fmt.Sprintf("%064d ", i)
			}
			return serverChange(comms.SetDefaultRooms, rooms)
		})},
		{"push endpoint", 1024, "1024", func(n int) error {
			d := subscribedAda(t)
			return applyChanges(t, d, subscription(d, "A", strings.Repeat("a", n-len("https://push.example.org:8443/"))))
		}},
	})
}

package app

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/signon"
)

var update = flag.Bool("update", false, "rewrite testdata/account_actions.txt")

// protocolActions returns the values of comms.ChangeName.Do. It tries every string constant of package comms, so that
// it finds a new action.
func protocolActions(t *testing.T) (actions []string) {
	t.Helper()
	files, _ := filepath.Glob("../../../comms/*.go") // The pattern is valid.
	constant := regexp.MustCompile(`(?m)^(?:\t|const )[A-Z]\w* += "([^"]+)"`)
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range constant.FindAllStringSubmatch(string(source), -1) {
			err := comms.CheckCommand(comms.ChangeName{User: "ada", Do: found[1]})
			if err == nil || !strings.HasPrefix(err.Error(), "unknown account action") {
				actions = append(actions, found[1])
			}
		}
	}
	slices.Sort(actions)
	return slices.Compact(actions)
}

func TestEachAccountActionHasARow(t *testing.T) {
	for _, do := range protocolActions(t) {
		if !accounts.IsAction(do) {
			t.Errorf("the action %q has no row in comms/server/accounts/actions.go", do)
		}
	}
}

// deviceKey returns the same private key for the same name.
func deviceKey(name string) ed25519.PrivateKey {
	seed := sha256.Sum256([]byte(name))
	return ed25519.NewKeyFromSeed(seed[:])
}

// rawClient is a connection that, unlike a client.Session, never retries.
type rawClient struct {
	t    *testing.T
	conn *comms.Conn
}

// dialRouter connects to a router, and logs in with the hello. A nil key logs in a guest.
func (c *cluster) dialRouter(router string, hello comms.Hello, key ed25519.PrivateKey) (rawClient, error) {
	c.t.Helper()
	nc, err := c.members[router].host.Dial(context.Background(), c.members[router].client)
	if err != nil {
		c.t.Fatal(err)
	}
	client := rawClient{c.t, comms.NewClientConn(nc)}
	greeting, err := client.conn.ReadAnyEvent()
	if err != nil {
		c.t.Fatal(err)
	}
	hello.Version = comms.Version
	if key != nil {
		hello = hello.Sign(key, greeting.(comms.LoginSuccessful).Session, nil)
	}
	_, err = client.ask(hello)
	return client, err
}

// ask sends a command and returns the response. The error is the server's rejection.
func (c rawClient) ask(command comms.Command) (comms.Event, error) {
	c.t.Helper()
	if err := c.conn.WriteCommand(command); err != nil {
		c.t.Fatal(err)
	}
	for {
		switch event, err := c.conn.ReadEvent(); event := event.(type) {
		case nil:
			c.t.Fatalf("%+v: %v", command, err)
		case comms.Error:
			return nil, &event
		case comms.ServerInfo, comms.PingEvent:
		default:
			return event, nil
		}
	}
}

// askWithSecret sends a command to a node, authenticated with the cluster secret.
func (c *cluster) askWithSecret(node string, command comms.Command) (comms.Event, error) {
	m := c.members[node]
	return AskAsOperator(context.Background(), m.host.Dial, m.client, make([]byte, 32), command)
}

// administer makes changes with the cluster secret at the shard s1, as px commands do.
func (c *cluster) administer(changes ...comms.ChangeName) {
	c.t.Helper()
	for _, change := range changes {
		if event, err := c.askWithSecret("s1", change); event != (comms.Done{Room: accounts.Room}) {
			c.t.Fatalf("%+v: got %+v, %v", change, event, err)
		}
	}
}

// registration returns the change that registers a user with deviceKey(user).
func registration(user string) comms.ChangeName {
	return comms.ChangeName{User: user, Do: comms.ClaimName, Key: comms.PublicKey(deviceKey(user)), Device: "laptop"}
}

// exampleChange returns a well-formed change. Settings get values that do not affect later changes.
func exampleChange(do, user string) comms.ChangeName {
	c := comms.ChangeName{User: user, Do: do}
	newKey := comms.PublicKey(deviceKey("new device of " + user))
	switch do {
	case comms.ClaimName:
		c.Key = newKey
	case comms.AddKey, comms.AdmitKey:
		c.Key, c.Code = newKey, comms.HashDeviceCode(user, "pending")
	case comms.SignOutKey:
		c.Key = comms.PublicKey(deviceKey(user))
	case comms.ReplaceKey:
		c.Key, c.Value = newKey, comms.PublicKey(deviceKey(user))
	case comms.UsePasskey:
		c.Key, c.Value = newKey, "aWQ 1"
	case comms.InviteExternal:
		c.Code, c.Value, c.Places = comms.HashInvitation("external "+user), "board~k3f9q2x7", 1
	case comms.SignOn, comms.SignOnExternal, comms.SignOnInvited:
		id := signon.Identity{Issuer: "https://id.example", Subject: user, Role: signon.RoleOperator, Time: 1}
		id.External = do == comms.SignOnExternal
		c.Key, c.Code, c.Value = newKey, comms.HashDeviceCode(user, "pending"), id.String()
	case comms.AddCode, comms.FirstCode, comms.RecoverCode, comms.Invite, comms.InviteOperator, comms.AcceptInvitation:
		c.Code, c.Places = comms.HashDeviceCode(user, "new"), 1
	case comms.SetEmail, comms.VerifyEmail, comms.EmailFirstCode, comms.EmailInvitation, comms.TestEmail, comms.NoteEmailed, comms.SuspendEmail:
		c.Code, c.Value = comms.HashDeviceCode(user, "new"), "someone@example.org"
	case comms.RevokeInvitation:
		c.Value = "0123456789"
	case comms.RemoveKey:
		c.Device = "hook-general"
	case comms.AddHook, comms.AddReader:
		c.Code, c.Value = comms.HookKey("new "+user), "general"
	case comms.AddPasskey:
		c.Device, c.Value = "passkey", "aWQ MCowBQYDK2VwAyEAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
	case comms.SetDisplayName, comms.SetTeamName:
		c.Value = "The Example"
	case comms.SetCallURL:
		c.Value = "https://meet.example.org/{id}"
	case comms.SetDefaultRooms:
		c.Value = "general"
	case comms.SetDoor:
		c.Value = accounts.PolicyOpen + " for:3600000"
	case comms.SetAccess:
		c.Value = accounts.RecoveryOperators
	case comms.FinishSetup:
		c.Value = accounts.AccessPublic + " Another"
	case comms.RequireSignOn:
		c.Value = accounts.SignOnOff
	case comms.SetHostKey:
		c.Code, c.Value = comms.HashHostKey(""), "sealed"
	case comms.ChangeSecret:
		keys := comms.NewKeys(make([]byte, 32))
		c.Code, c.Value = keys.Cluster(), comms.SecretNew+" "+keys.Secrets()
	case comms.SetException:
		c.Value = "7"
	case comms.ChangeSettings:
		c.Value = "reset push-delay"
	case comms.SetAutoRebalance:
		c.Value = "off"
	case comms.PinPartition:
		c.Value = "general"
	}
	return c
}

// actionCase is a caller, and the kind of name that the caller tries to change.
type actionCase struct{ caller, target string }

// actionOutcome makes one change under new names, and describes the response, the audit entry and the stored change.
func (c *cluster) actionOutcome(do string, test actionCase, number int) string {
	user, caller := fmt.Sprintf("user%04d", number), fmt.Sprintf("caller%04d", number)
	webhook := comms.ChangeName{User: user, Do: comms.AddHook, Code: comms.HookKey(user), Value: "general"}
	code := comms.ChangeName{User: user, Do: comms.AddCode, Code: comms.HashDeviceCode(user, "pending")}
	switch test.target {
	case "member":
		c.administer(registration(user), webhook, code)
	case "operator":
		c.administer(registration(user), webhook, code, comms.ChangeName{User: user, Do: comms.AppointName})
	case "bot":
		c.administer(webhook)
	}
	c.administer(registration(caller))
	if test.caller == "operator" {
		c.administer(comms.ChangeName{User: caller, Do: comms.AppointName})
	}
	ctx, stored := context.Background(), c.members["r1"].accounts
	if err := stored.read(ctx); err != nil {
		c.t.Fatal(err)
	}
	before, _ := stored.Entry(user)
	lastRecord := stored.LastApplied().Seq

	var err error
	switch change := exampleChange(do, user); test.caller {
	case "secret":
		_, err = c.askWithSecret("s1", change)
	case "gateway":
		_, err = c.askWithSecret("r1", change)
	case "guest":
		err = c.changeAs("visitor", nil, change)
	case "owner":
		err = c.changeAs(user, deviceKey(user), change)
	default:
		err = c.changeAs(caller, deviceKey(caller), change)
	}
	outcome := "done"
	if err != nil {
		outcome = comms.AsError(err).Code + ": " + err.Error()
	}

	acts, err := stored.readAudit(ctx, 0, 1)
	if err := errors.Join(err, stored.read(ctx)); err != nil {
		c.t.Fatal(err)
	}
	if after, _ := stored.Entry(user); fmt.Sprint(after) != fmt.Sprint(before) {
		outcome += "; changes the account"
	}
	if len(acts) > 0 && acts[0].Seq > lastRecord {
		outcome += "; audit: " + acts[0].By + " " + acts[0].Did
	}
	return strings.NewReplacer(user, "USER", caller, "CALLER").Replace(outcome)
}

// changeAs logs in at the router r1, and sends a change.
func (c *cluster) changeAs(user string, key ed25519.PrivateKey, change comms.ChangeName) error {
	c.t.Helper()
	client, err := c.dialRouter("r1", comms.Hello{User: user}, key)
	if err != nil {
		c.t.Fatalf("%s cannot log in: %v", user, err)
	}
	defer client.conn.Close()
	_, err = client.ask(change)
	return err
}

// TestOutcomeOfEachAccountActionForEachCaller makes every change of who may do what visible in review.
func TestOutcomeOfEachAccountActionForEachCaller(t *testing.T) {
	const golden = "testdata/account_actions.txt"
	cases := []actionCase{
		{"guest", "member"}, {"other", "member"}, {"other", "bot"}, {"owner", "member"}, {"owner", "operator"},
		{"operator", "member"}, {"operator", "operator"}, {"operator", "bot"}, {"operator", "free"},
		{"gateway", "member"}, {"secret", "member"}, {"secret", "bot"}, {"secret", "free"},
	}
	got := `# The outcome of each account action, by CALLER>NAME. go test -run OutcomeOfEach -update rewrites this file.
# Callers: a guest, an other user, the name's owner, an operator, and the cluster secret at a router (gateway) or shard.
# Names: a member's, an operator's, a webhook account (bot), and an unregistered one (free).
`
	simulate(t, func(t *testing.T, c *cluster) {
		c.start("s1")
		c.start("r1")
		time.Sleep(5 * time.Second) // The router learns of the shard.
		c.administer(exampleChange(comms.SetAccess, comms.OperatorUser))
		for i, do := range protocolActions(t) {
			var outcomes []string
			callers := map[string][]string{}
			for j, test := range cases {
				outcome := c.actionOutcome(do, test, i*len(cases)+j)
				if callers[outcome] == nil {
					outcomes = append(outcomes, outcome)
				}
				callers[outcome] = append(callers[outcome], test.caller+">"+test.target)
			}
			got += "\n" + do + "\n"
			for _, outcome := range outcomes {
				got += "\t" + strings.Join(callers[outcome], " ") + "\n\t\t" + outcome + "\n"
			}
		}
	})
	if *update {
		if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	recorded := strings.Split(string(want), "\n\n")
	actions := strings.Split(got, "\n\n")
	for _, action := range actions {
		if !slices.Contains(recorded, action) {
			t.Errorf("%s does not have these outcomes:\n%s", golden, action)
		}
	}
	if len(actions) != len(recorded) {
		t.Errorf("got %d actions, want %d", len(actions)-1, len(recorded)-1)
	}
}

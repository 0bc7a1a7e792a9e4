package room

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// mutations lists the rules that this package's tests must enforce. Each entry has a text that occurs exactly once in
// a source file, and a replacement that breaks the rule.
var mutations = map[string]struct{ file, text, broken string }{
	"order: after a refusal, later messages wait":        {"resend_ordering.go", "if s.rejections == nil {\n\t\treturn true", "if true {\n\t\treturn true"},
	"order: what is queued behind a refusal is refused":  {"commit_batch.go", "if len(unstored) > 0 {", "if len(unstored) < 0 {"},
	"order: nothing waits for what is stored already":    {"resend_ordering.go", "s.rejections.stored && arrivesAgain", "false && arrivesAgain"},
	"order: nothing overtakes what was refused before":   {"resend_ordering.go", "if r.arrived < i {", "if false {"},
	"order: a client has one seat":                       {"presence.go", "if former.isSameClient(person) {", "if false {"},
	"repeats: the room knows what it has stored":         {"commit_batch.go", "r.dedup.add(q.message)", "delete(r.dedup.byID, q.message.id())"},
	"repeats: the log is searched for what it forgot":    {"submit_message.go", "attempt.Again && attempt.Seen < r.dedup.completeAfter", "false"},
	"repeats: the next owner knows the newest":           {"room.go", "r.dedup.byID[m.id()] = m", ""},
	"rights: they count as a record is numbered":         {"commit_batch.go", "err := r.facts.Allowed(q.from, actOf(q.message.Record.Kind))", "err := error(nil)"},
	"rights: a change of them is a batch of its own":     {"commit_batch.go", "if q.change != nil && len(records) > 0 {", "if false {"},
	"rights: who loses them is out":                      {"commit_batch.go", "r.facts.Allowed(person, ActJoin) != nil", "false"},
	"rights: a room's last owner stays":                  {"permissions.go", "case lastOwner:", "case lastOwner && false:"},
	"rights: nobody owns a room as a guest":              {"settings.go", "role == comms.RoleOwner && person.Key == \"\"", "false"},
	"rights: strangers keep nobody out":                  {"invitation_limits.go", "if most == from {", "if true {"},
	"rights: who is muted only reads":                    {"permissions.go", "case role == comms.RoleMuted:", "case false:"},
	"rights: new names only read":                        {"permissions.go", "person.Standing.Age(person.User) < age", "age < 0"},
	"rights: a later ban does not end with an earlier":   {"roles_bans_mutes.go", "s.ban, s.muteLast = sanction{on: true}, false", "s.ban.on = true"},
	"rights: a mute does not lift a ban":                 {"roles_bans_mutes.go", "s.mute, s.muteLast = sanction{on: true}, s.ban.on", "s.mute, s.ban = sanction{on: true}, sanction{}"},
	"rights: delegated owners cannot close":              {"permissions.go", "!f.hasFullOwnership(person)", "false"},
	"descriptions: a room gets the former one back":      {"restore_previous_topic.go", "case !f.found && ", "case false && "},
	"presence: who may be back has not left":             {"presence.go", "p.away[person.User] = backUntil", "r.EndReconnectGrace(person.User)"},
	"presence: a newcomer hears of what others know not": {"presence.go", "present && (!shown || c.omittedEarly)", "present && !shown"},
	"presence: a crowd is counted":                       {"presence.go", "from > 0 && count >= from", "false"},
	"limits: people speak at a pace":                     {"ratelimit.go", "if !sender.messages.Take(limit, now) {", "if sender.messages.Take(limit, now); false {"},
	"limits: what is held keeps its order":               {"ratelimit.go", "if len(sender.held) == 0 {\n\t\tif r.allowMessage", "if true {\n\t\tif r.allowMessage"},
	"limits: two who only answer each other are slowed":  {"ratelimit.go", "begins = d.turns == botLoopTurns", "begins = false"},
	"limits: changes a minute":                           {"edit_messages.go", "if c.byUser[person.User] <= limit {", "if true {"},
}

// TestEveryRuleMutationApplies checks that every mutation still applies. The soak test applies each in turn, and
// expects another test in this package to fail.
func TestEveryRuleMutationApplies(t *testing.T) {
	checkMutations(t, false)
}

func TestSoakEveryRuleMutationIsCaught(t *testing.T) {
	testlevel.Soak(t)
	checkMutations(t, true)
}

func checkMutations(t *testing.T, runTests bool) {
	for name, rule := range mutations {
		t.Run(name, func(t *testing.T) {
			source, err := os.ReadFile(rule.file)
			if err != nil || strings.Count(string(source), rule.text) != 1 {
				t.Fatalf("%s has %q %d times, %v", rule.file, rule.text, strings.Count(string(source), rule.text), err)
			}
			if !runTests {
				return
			}
			path, err := filepath.Abs(rule.file)
			if err != nil {
				t.Fatal(err)
			}
			broken, overlay := filepath.Join(t.TempDir(), rule.file), filepath.Join(t.TempDir(), "overlay.json")
			list, _ := json.Marshal(map[string]any{"Replace": map[string]string{path: broken}})
			for file, text := range map[string]string{broken: strings.Replace(string(source), rule.text, rule.broken, 1), overlay: string(list)} {
				if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			run := exec.Command("go", "test", "-vet=off", "-timeout=30s", "-skip=EveryRuleMutation", "-overlay="+overlay, ".")
			out, err := run.CombinedOutput()
			if err == nil || !strings.Contains(string(out), "--- FAIL: ") {
				t.Errorf("no test fails:\n%s", out)
			}
		})
	}
}

package comms

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

// Tickets and gateway signatures are valid for as long as their secret is accepted.
func TestSecretRotationSteps(t *testing.T) {
	former, present := bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{2}, 32)
	now := time.Now()
	keys := NewKeys(former)
	copied, name := keys, keys.Cluster()
	ticketOf := func(secret []byte, role string) string {
		ticket, _ := NewKeys(secret).Issue(role, "ada", now)
		return ticket
	}
	vouched := NewKeys(former).Vouch(Hello{User: "ada", From: "192.0.2.7"}, "s1", nil)
	for _, step := range []struct {
		name                     string
		replace                  func()
		isFormerGood, isNextGood bool
		signs                    []byte
	}{
		{"before", func() {}, true, false, former},
		{"new", func() { keys.Replace(former, present) }, true, true, former},
		{"use", func() { keys.Replace(present, former) }, true, true, present},
		{"drop", func() { keys.Replace(present) }, false, true, present},
	} {
		step.replace()
		for role, refusal := range map[string]string{AsClient: CodeExpired, AsMember: CodeBadTicket, AsOperator: CodeBadTicket} {
			if err := copied.Check(ticketOf(former, role), role, "ada", now); (err == nil) != step.isFormerGood || err != nil && AsError(err).Code != refusal {
				t.Errorf("%s: the former secret's ticket for a %s: %v", step.name, role, err)
			}
		}
		if err := copied.Check(ticketOf(present, AsMember), AsMember, "ada", now); (err == nil) != step.isNextGood {
			t.Errorf("%s: the new secret's ticket: %v", step.name, err)
		}
		if err := copied.CheckLogin(vouched, "s1", nil, false); (err == nil) != step.isFormerGood {
			t.Errorf("%s: a gateway with the former secret: %v", step.name, err)
		}
		signed, _ := copied.Issue(AsMember, "ada", now)
		if want := ticketOf(step.signs, AsMember); signed != want {
			t.Errorf("%s: signed %s, want %s", step.name, signed, want)
		}
		if marks := copied.Secrets(); !strings.HasPrefix(marks, NewKeys(step.signs).Secrets()) {
			t.Errorf("%s: %q does not begin with the secret that signs", step.name, marks)
		}
	}
	if keys.Cluster() == name {
		t.Error("two secrets give a cluster the same name")
	}
}

func TestCheckSignerRejectsDroppedSecret(t *testing.T) {
	former, present := []byte("former"), []byte("present")
	keys := NewKeys(former)
	ticket, _ := keys.Issue(AsMember, "s1", time.Now())
	byTicket := keys.SignerOf(Hello{User: "s1", Ticket: ticket}, "")
	byGateway := keys.SignerOf(keys.Vouch(Hello{User: "ada", From: "192.0.2.7"}, "s1", nil), "s1")
	before := keys.Version()
	keys.Replace(present, former)
	for name, signer := range map[string]Signer{"a ticket": byTicket, "a gateway": byGateway, "nobody": {}} {
		if err := keys.CheckSigner(signer); err != nil {
			t.Errorf("%s, while both secrets are accepted: %v", name, err)
		}
	}
	keys.Replace(present)
	for name, signer := range map[string]Signer{"a ticket": byTicket, "a gateway": byGateway, "a late ticket": keys.SignerOf(Hello{User: "s1", Ticket: ticket}, "")} {
		if err := keys.CheckSigner(signer); err == nil || AsError(err).Code != CodeExpired {
			t.Errorf("%s, after the former secret was given up: %v", name, err)
		}
	}
	if err := keys.CheckSigner(Signer{}); err != nil || keys.Version() != before+2 {
		t.Errorf("zero signer: %v; version %d after %d", err, keys.Version(), before)
	}
}

// The server may have started after a rotation and never have had the old secret. Reporting expiry makes a client
// that was asleep request a new ticket.
func TestOldClientTicketIsExpiredWhateverItsSigner(t *testing.T) {
	keys, now := NewKeys([]byte("present")), time.Now()
	old := NewKeys([]byte("former"))
	for role, want := range map[string]string{AsClient: CodeExpired, AsOperator: CodeBadTicket} {
		ticket, _ := old.Issue(role, "ada", now.Add(-time.Hour))
		if err := keys.Check(ticket, role, "ada", now); err == nil || AsError(err).Code != want {
			t.Errorf("%s: %v", role, err)
		}
	}
	if err := keys.Check(old.IssueClient("ada", now).Ticket, AsClient, "ada", now); err == nil || AsError(err).Code != CodeBadTicket {
		t.Errorf("a ticket of another cluster: %v", err)
	}
}

package membership_test

import (
	"testing"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testwait"
)

func TestNodeThatStartsLaterKnowsItsAddressAndSecret(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		first := s.start("s1", func(o *membership.Options) { o.Secret = secret(2) })
		host := s.network.Host()
		transport, err := host.Gossip()
		if err != nil {
			t.Fatal(err)
		}
		c, err := membership.New(membership.Options{
			Name: "s2", Role: membership.RoleShard, Client: host.IP() + ":1", Bind: host.GossipAddr(), Join: s.seeds,
			Transport: transport, Secret: secret(1), StartsLater: true,
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Self().Gossip; got != host.GossipAddr() {
			t.Errorf("before the start: got the address %q, want %q", got, host.GossipAddr())
		}
		if err := c.SetSecret(membership.Secret{Present: secret(2)}); err != nil {
			t.Fatal(err)
		}
		later := &simNode{Cluster: c, cancel: c.Leave}
		later.ended.Go(func() { later.err = c.Run(t.Context()) })
		s.members = append(s.members, later)
		<-c.Ready()
		c.SetState(membership.StateActive)
		testwait.Within(t, "both agree", 5*time.Second, agree(2, first, later))
	})
}

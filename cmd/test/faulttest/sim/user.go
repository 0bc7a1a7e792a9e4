package sim

import (
	"context"
	"fmt"
	"math/rand/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/simuser"
	"positivity-exchange/membership/membershiptest"
)

// user is a simulated user on a host of its own.
type user struct {
	*simuser.Person
	host *membershiptest.Host
}

// addUser adds a user who is not connected yet.
func (c *cluster) addUser(name string, reads bool) *user {
	u := &user{host: c.network.Host()}
	u.Person = &simuser.Person{Name: name, History: c.history, Reads: reads, Connect: func(ctx context.Context, name string) (*client.Session, error) {
		var at []string
		for i := range routers {
			at = append(at, c.current[fmt.Sprint("r", i+1)].addr)
		}
		return client.Connect(ctx, client.Options{Routers: at, User: name, Dial: u.host.Dial, Logger: c.logger.With("user", name)})
	}}
	c.users = append(c.users, u)
	return u
}

// rng returns an independent random source for stream n of the seed.
func (c *cluster) rng(n uint64) *rand.Rand { return rand.New(rand.NewPCG(c.seed, 1000+n)) }

package app

import (
	"testing"
	"time"

	"positivity-exchange/comms"
)

func TestGrantsHoldAtOnceAndRevocationsWithinASecond(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		for _, name := range []string{"s1", "r1", "r2"} {
			c.start(name)
		}
		time.Sleep(5 * time.Second) // The routers learn of the shard.
		c.administer(registration("ada"))
		for _, router := range []string{"r1", "r2"} {
			ada, err := c.dialRouter(router, comms.Hello{User: "ada"}, deviceKey("ada"))
			if err != nil {
				t.Fatal(err)
			}
			defer ada.conn.Close()
			for _, command := range []comms.Command{
				comms.ChangeName{User: "bot", Do: comms.KeepName},
				comms.ListActs{Limit: 1}, comms.ListArrivals{Limit: 1}, comms.ListPeople{Limit: 1},
			} {
				c.administer(comms.ChangeName{User: "ada", Do: comms.AppointName})
				if _, err := ada.ask(command); err != nil {
					t.Errorf("%T at %s after the grant: got %v, want success", command, router, err)
				}
				c.administer(comms.ChangeName{User: "ada", Do: comms.DismissName})
				time.Sleep(time.Second)
				if _, err := ada.ask(command); err == nil {
					t.Errorf("%T at %s a second after the revocation: got success, want a rejection", command, router)
				}
			}
			c.administer(comms.ChangeName{User: "eve", Do: comms.BlockName})
			time.Sleep(time.Second)
			c.administer(comms.ChangeName{User: "eve", Do: comms.UnblockName})
			eve, err := c.dialRouter(router, comms.Hello{User: "eve"}, nil)
			if err != nil {
				t.Errorf("login at %s after unblocking: got %v, want success", router, err)
			}
			eve.conn.Close()
		}
	})
}

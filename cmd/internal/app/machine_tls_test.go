package app

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms/tlsconn/testcert"
	"positivity-exchange/membership"
)

func TestMachineAdvertisesItsNameOnlyIfItsCertificateRequiresThat(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		addr             machine.Addr
		hosts, advertise string
		rejected         bool
	}{
		{addr: "localhost:8080", hosts: "localhost", advertise: "localhost"},
		{addr: "localhost:8080", hosts: "localhost " + membership.Loopback()},
		{addr: "localhost:8080", hosts: membership.Loopback()},
		{addr: "localhost:8080", hosts: "chat.example.org", rejected: true},
		{addr: "127.0.0.1:8080", hosts: "localhost", rejected: true},
	} {
		authority, err := testcert.NewAuthority(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		files, err := authority.Sign(time.Now().Add(time.Hour), strings.Fields(test.hosts)...)
		if err != nil {
			t.Fatal(err)
		}
		cfg := Config{TLS: TLS{Cert: files.Cert, Key: files.Key, CA: files.CA}}
		state := machine.State{Name: "m1", Roster: machine.NewRoster("m1", test.addr)}
		router := cfg.ForMachine(state)
		if shard := router.MachineShard(0); router.Advertise != test.advertise || shard.Advertise != test.advertise {
			t.Errorf("%+v: the router advertises %q and the shard %q", test, router.Advertise, shard.Advertise)
		}
		err = cfg.CheckMachineTLS(state)
		if (err != nil) != test.rejected || err != nil && !strings.Contains(err.Error(), "--advertise") {
			t.Errorf("%+v: got error %v", test, err)
		}
	}
}

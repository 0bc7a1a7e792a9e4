package systemtest

import (
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// TestOnlyAnExplicitHTTPAddressMustBeFree starts further servers on a host whose first router has the default address.
func TestOnlyAnExplicitHTTPAddressMustBeFree(t *testing.T) {
	testlevel.System(t)
	t.Parallel()
	host := bootManualHost(t)
	host.run(t, hostOwner, "px router").seeText("http=127.0.0.1:8081")
	for _, command := range []string{
		"px router --listen 127.0.0.1:9090",
		"px up --no-client --data single --listen 127.0.0.1:9091",
		"px up --data machine --machine 127.0.0.2",
	} {
		for _, explicit := range []string{command + " --http 127.0.0.1:8081", "PX_HTTP=127.0.0.1:8081 " + command} {
			host.run(t, hostOwner, "! "+explicit).seeText("cannot listen on 127.0.0.1:8081 (--http)")
		}
		host.run(t, hostOwner, command+" 2>log").seeText("http=none")
		warnings := host.run(t, hostOwner, "grep 'cannot serve health checks' log && rm log").screen()
		if strings.Count(warnings, "WARN") != 1 {
			t.Errorf("%s: got %q, want one warning", command, warnings)
		}
	}
}

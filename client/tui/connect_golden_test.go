package tui

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// connectPages returns the states of the connect page, and the first room.
func connectPages() map[string]state.State {
	page := func(name string, change func(*state.Connect)) state.State {
		st := state.State{Connect: state.Connect{Router: lineedit.NewInput("localhost:8080"), Name: lineedit.NewInput(name)}}
		change(&st.Connect)
		return st
	}
	taken := func(c *state.Connect) { c.Taken, c.Error = "ada", "the name ada belongs to somebody" }
	own := []net.Addr{&net.IPNet{IP: net.ParseIP("192.168.1.5"), Mask: net.CIDRMask(24, 32)}}
	howIn := access.New(access.Config{Routers: "127.0.0.1:8080", RunsCluster: true}, own).Instructions()
	welcome := state.State{Page: state.PageChat, User: "ada", Now: noon, Login: state.Login{HowIn: howIn}}
	welcome = welcome.Apply(client.Joined{Room: "general", Users: []string{"ada"}, Count: 1, Description: "Everything and nothing"}).WithRooms([]comms.Room{{Name: "go"}, {Name: "music"}}).Open("general")
	for _, line := range []string{ // as in TestWelcomeEndsWithWhatToDoFirst in client/chat
		"ada is now registered to you", howIn,
		"Alt-K finds users and 2 other rooms.", "Type here and press Enter to post to #general.",
	} {
		welcome = welcome.Tell("general", line)
	}
	return map[string]state.State{
		"welcome":     welcome,
		"first":       page("", func(*state.Connect) {}),
		"connecting":  page("ada", func(c *state.Connect) { c.Busy = true }),
		"taken":       page("ada", taken),
		"known":       page("ada", func(c *state.Connect) { taken(c); c.Known = "127.0.0.1:8080" }),
		"unreachable": page("ada", func(c *state.Connect) { c.Error = "could not reach localhost:8080: connection refused" }),
	}
}

// TestConnectPagesMatchGoldenFiles includes phone-sized windows.
func TestConnectPagesMatchGoldenFiles(t *testing.T) {
	t.Parallel()
	for name, st := range connectPages() {
		var screens strings.Builder
		for _, size := range [][2]int{{40, 10}, {44, 22}, {80, 24}} {
			a, s := newTestApp(t, size[0], size[1], st)
			a.draw()
			fmt.Fprintf(&screens, "%d x %d\n%s\n", size[0], size[1], strings.TrimRight(dump(s), "\n")+"\n")
			s.Fini()
		}
		golden(t, "testdata/page-"+name+".txt", screens.String())
	}
}

package settings

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms/server/accounts"
)

// clusterOf returns the nodes in a list such as "s1 retention=9d; s2 inherited.rate-limit=5; r1; old". Names that begin
// with r are routers with a webhook port.
func clusterOf(nodes string, stored map[string]accounts.StoredSetting) Cluster {
	c := Cluster{Stored: stored}
	for text := range strings.SplitSeq(nodes, ";") {
		words := strings.Fields(text)
		n := Node{Name: words[0], Addr: words[0], Role: Shard, Flags: Values{}, Inherited: Values{}, IsOld: words[0] == "old"}
		if strings.HasPrefix(n.Name, "r") {
			n.Role = Router | WebhookPort
		}
		for _, word := range words[1:] {
			name, value, _ := strings.Cut(word, "=")
			if name, is := strings.CutPrefix(name, "inherited."); is {
				n.Inherited[name] = value
			} else {
				n.Flags[name] = value
			}
		}
		c.Nodes = append(c.Nodes, n)
	}
	return c
}

func TestResolve(t *testing.T) {
	type stored = accounts.StoredSetting
	set := func(value string) stored { return stored{Value: value, Changed: 1} }
	reset := stored{Changed: 1}
	for name, test := range map[string]struct {
		setting string
		history []string // the nodes over time
		stored  stored   // at the end
		want    string   // on the last node
		fault   string
	}{
		"default":              {RateLimit, []string{"s1; s2"}, stored{}, "50 default", ""},
		"follows":              {RateLimit, []string{"s1 rate-limit=5; s2"}, stored{}, "5 flag", ""},
		"ignores other roles":  {RateLimit, []string{"r1 rate-limit=5; s2"}, stored{}, "50 default", ""},
		"keeps its own flag":   {RateLimit, []string{"s1 rate-limit=5; s2 rate-limit=6"}, stored{}, "6 flag", "it is 5 on s1; 6 on s2. Choose"},
		"follows the oldest":   {RateLimit, []string{"s2 rate-limit=5; s1 rate-limit=6; s3"}, stored{}, "5 flag", "5 on s2, s3; 6 on s1"},
		"stored":               {RateLimit, []string{"s1 rate-limit=5; s2 rate-limit=6"}, set("7"), "7 stored", ""},
		"reset":                {RateLimit, []string{"s1 rate-limit=5; s2"}, reset, "5 flag", ""},
		"outlasts its node":    {RateLimit, []string{"s1 rate-limit=5; s2", "s2", "s2"}, stored{}, "5 flag", "px config set rate-limit 5"},
		"default flag leaves":  {RateLimit, []string{"s1 rate-limit=50; s2", "s2"}, stored{}, "50 flag", ""},
		"removed flag":         {RateLimit, []string{"s1 rate-limit=5; s2", "s2", "s1; s2"}, stored{}, "50 default", ""},
		"rolling removal":      {RateLimit, []string{"s1 rate-limit=5; s2 rate-limit=5", "s2 rate-limit=5; s1", "s1", "s1; s2"}, stored{}, "50 default", ""},
		"reset after leaving":  {RateLimit, []string{"s1 rate-limit=5; s2", "s2", "s2"}, reset, "50 default", ""},
		"inherited":            {RateLimit, []string{"s1 rate-limit=5; s2 inherited.rate-limit=5", "s2 inherited.rate-limit=5"}, stored{}, "5 flag", ""},
		"only inherited":       {RateLimit, []string{"s2 inherited.rate-limit=5"}, stored{}, "5 inherited", ""},
		"changed flag":         {RateLimit, []string{"s1 rate-limit=6; s2 inherited.rate-limit=5"}, stored{}, "6 flag", ""},
		"outdated inheritance": {RateLimit, []string{"s1; s2 inherited.rate-limit=5"}, stored{}, "5 inherited", "5 on s2; 50 on s1"},
		"reset inheritance":    {RateLimit, []string{"s1; s2 inherited.rate-limit=5"}, reset, "50 default", ""},

		"never spreads":           {Retention, []string{"s1 retention=1h; s2"}, stored{}, "off default", "px config set retention VALUE"},
		"exposure never spreads":  {AnonymousRead, []string{"r1 anonymous-read=on; r2"}, stored{}, "off default", "off on r2; on on r1"},
		"leaves with its node":    {Retention, []string{"s1 retention=9d; s2", "s2"}, stored{}, "off default", "the --retention that s1 had"},
		"stored off":              {Retention, []string{"s1 retention=9d"}, set("off"), "off stored", ""},
		"suspended":               {Retention, []string{"s1 retention=1d"}, stored{Value: "9d", IsSuspended: true}, "off suspended", "px config resume"},
		"from a newer release":    {Retention, []string{"s1 retention=1d"}, set("1y"), "off stored", "is invalid"},
		"inherited with its flag": {Retention, []string{"s1 retention=9d; s2 inherited.retention=9d"}, stored{}, "9d inherited", ""},
		"during an upgrade":       {Retention, []string{"old; s2 inherited.retention=9d"}, stored{}, "9d inherited", ""},
		"inherited without flag":  {Retention, []string{"s1; s2 inherited.retention=9d"}, stored{}, "off default", "a machine has inherited"},
		"during a rollback":       {Retention, []string{"old; s2"}, set("9d"), "9d stored", "ignored by the older release on old"},

		"token file":      {PushTokenFile, []string{"s1 push-token-file=set; s2"}, stored{}, "not set default", "the same --push-token-file"},
		"certificate":     {TLSCert, []string{"s1 tls-cert=set; r1"}, stored{}, "not set default", "not set on r1; set on s1"},
		"two gateways":    {WebURL, []string{"r1 web-url=http://a; r2 web-url=http://b; s1"}, stored{}, "http://a flag", ""},
		"Web Push":        {WebPush, []string{"r1 web-url=https://a; s1"}, set("on"), "on stored", ""},
		"Web Push no URL": {WebPush, []string{"r1 web-url=http://a; s1"}, set("on"), "on stored", "no node has a --web-url with https"},
	} {
		var c Cluster
		for _, nodes := range test.history {
			c = clusterOf(nodes, nil).After(c)
		}
		c = clusterOf(test.history[len(test.history)-1], map[string]stored{test.setting: test.stored}).After(c)
		s, _ := Find(test.setting)
		last := c.Nodes[len(c.Nodes)-1]
		if value, source := c.Resolve(s, last); fmt.Sprint(value, " ", source) != test.want {
			t.Errorf("%s: got %s %s, want %s", name, value, source, test.want)
		}
		faults := c.Faults(last)
		if (len(faults) == 1) != (test.fault != "") || len(faults) > 1 || !strings.Contains(fmt.Sprint(faults), test.fault) {
			t.Errorf("%s: got faults %v, want %q", name, faults, test.fault)
		}
	}
}

func TestRiskyFlagsWaitForTheStoredValues(t *testing.T) {
	c := clusterOf("s1 retention=9d rate-limit=5", nil)
	c.IsStoredUnknown = true
	if got := c.ValuesOf(c.Nodes[0]); got[Retention] != Off || got[RateLimit] != "5" {
		t.Errorf("got %v, want no retention and the rate limit 5", got)
	}
}

// Shards come and go at random. They must agree or report a fault, and none may delete by another's flag.
func TestShardsAgreeOrReportAFault(t *testing.T) {
	for seed := range uint64(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
		running, views := []string{"s0"}, map[string]Cluster{}
		for range 30 {
			name := pick("s1", "s2", "s3")
			running = slices.DeleteFunc(running, func(node string) bool { return strings.HasPrefix(node, name) })
			delete(views, name)
			if random.IntN(3) > 0 {
				running = append(running, name+pick("", " rate-limit=5", " rate-limit=6")+pick("", " retention=1d"))
			}
			now := clusterOf(strings.Join(running, ";"), nil)
			seen, faults := map[string]bool{}, 0
			for _, n := range now.Nodes {
				views[n.Name] = now.After(views[n.Name])
				values := views[n.Name].ValuesOf(n)
				seen[fmt.Sprint(values)] = true
				faults += len(views[n.Name].Faults(n))
				if values.Text(Retention) != n.Flags[Retention] {
					t.Fatalf("seed %d, %q: %s has the retention %s", seed, running, n.Name, values[Retention])
				}
			}
			if len(seen) > 1 && faults == 0 {
				t.Fatalf("seed %d, %q: the shards differ without a fault: %v", seed, running, seen)
			}
		}
	}
}

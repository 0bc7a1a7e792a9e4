package app

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// sharedHelpers lists the small packages that any package may import.
var sharedHelpers = []string{
	"resources/atomicfile", "resources/checksum", "resources/contain", "resources/ctxtime", "resources/natural",
	"resources/emojiname", "resources/quorum", "resources/textfile", "resources/zones",
}

// TestImportsFollowArchitecture enforces the architecture: dependencies point one way, and each third-party library is
// imported only by the folder that owns it.
func TestImportsFollowArchitecture(t *testing.T) {
	t.Parallel()
	const module = "positivity-exchange/"
	may := map[string][]string{
		"comms":      {"comms"},
		"membership": {"membership"},
		"router":     {"comms", "membership", "client", "router"},
		"shard":      {"comms", "membership", "shard"},
		"client":     {"comms", "client"},
		"resources":  {"comms"}, // The manual includes the protocol.
	}
	owner := map[string]string{
		"github.com/hashicorp/memberlist":        "membership",
		"github.com/hashicorp/go-sockaddr":       "membership",
		"github.com/buraksezer/consistent":       "membership",
		"github.com/cespare/xxhash":              "membership",
		"github.com/gdamore/tcell":               "client/tui",
		"modernc.org/sqlite":                     "shard/roomlog/sqlitelog",
		"github.com/nats-io/nats.go":             "shard/roomlog/jetstreamlog",
		"github.com/nats-io/nkeys":               "shard/roomlog/jetstreamlog",
		"github.com/urfave/cli":                  "cmd",
		"github.com/HdrHistogram":                "cmd/internal/load/stress",
		"github.com/BurntSushi/toml":             "client/profile",
		"github.com/alecthomas/chroma":           "client/highlight",
		"github.com/kyokomi/emoji":               "client",
		"github.com/modelcontextprotocol/go-sdk": "cmd/internal/gateway/botapi",
		"github.com/coder/websocket":             "client/web",
		"golang.org/x/image":                     "client/web/thumbnail",
		"github.com/coreos/go-oidc":              "cmd/internal/gateway/openid",
		"golang.org/x/net/html":                  "cmd/internal/gateway/sitepreview",
		"golang.org/x/oauth2":                    "cmd/internal/gateway/openid",
		"github.com/yuin/goldmark":               "cmd/internal/gateway/webd",
		"github.com/minio/minio-go":              "comms/server/filestore/s3store",
		"rsc.io/qr":                              "client/access",
		"github.com/KimMachineGun/automemlimit":  "cmd/internal/service",
		"github.com/sahilm/fuzzy":                "client/command",
		"golang.org/x/term":                      "cmd",
		"golang.org/x/crypto/ssh":                "cmd",
		"github.com/go-webauthn":                 "client/web",
		"github.com/golang-jwt":                  "shard/push",
		"github.com/wneessen/go-mail":            "shard/mail",
		"github.com/prometheus/client_golang":    "comms/server/metrics",
		"github.com/prometheus/procfs":           "cmd/internal/load/stress",
		"github.com/DeRuina/timberjack":          "cmd/internal/service",
		"modernc.org/libc":                       "shard/roomlog/sqlitelog",
	}
	// The client's state package is pure: events reach it as actions.
	pure := "client/state"
	effects := []string{"os", "os/", "net", "net/", "github.com/gdamore/tcell/", module + "client/profile", module + "client/tui"}
	// Only these packages embed the NATS server. They may also use its client.
	server := []string{"cmd/internal/machine/store", "cmd/yardstick", "shard/roomlog/jetstreamlog/natstest"}
	out, err := exec.Command("go", "list", "-f", `{{.ImportPath}}{{range .Imports}} {{.}}{{end}}`, module+"...").Output()
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if len(lines) < 10 {
		t.Fatalf("only %d packages listed", len(lines))
	}
	for _, line := range lines {
		fields := strings.Fields(line)
		pkg := strings.TrimPrefix(fields[0], module)
		top, _, _ := strings.Cut(pkg, "/")
		for _, imported := range fields[1:] {
			supportsTests := strings.HasSuffix(pkg, "test") && strings.HasPrefix(imported, module+"resources/testkit/")
			if own, ok := strings.CutPrefix(imported, module); ok && top != "cmd" && !supportsTests {
				if folder, _, _ := strings.Cut(own, "/"); !slices.Contains(sharedHelpers, own) && !slices.Contains(may[top], folder) {
					t.Errorf("%s may not import %s", pkg, own)
				}
			}
			if strings.HasPrefix(imported, module+"comms/server") && (top == "client" || pkg == "comms") {
				t.Errorf("%s imports %s, which is a part of servers", pkg, imported)
			}
			if strings.HasPrefix(imported, "github.com/nats-io/nats-server") && !slices.Contains(server, pkg) {
				t.Errorf("%s imports %s", pkg, imported)
			}
			if pkg == pure && slices.ContainsFunc(effects, func(e string) bool {
				return imported == e || strings.HasSuffix(e, "/") && strings.HasPrefix(imported, e)
			}) {
				t.Errorf("%s imports %s, but must have no side effects", pkg, imported)
			}
			webSocketUsers := []string{"comms/wsconn", "cmd/internal/gateway/botapi", "cmd/yardstick"}
			if slices.Contains(webSocketUsers, pkg) && strings.HasPrefix(imported, "github.com/coder/websocket") {
				continue // Besides client/web for pages, these packages speak a protocol over WebSocket.
			}
			if pkg == "shard/roomlog/sqlitelog" && strings.HasPrefix(imported, "github.com/cespare/xxhash") {
				continue // The library has two owners: membership for partitions, and this package for checksums.
			}
			for library, folder := range owner {
				if strings.HasPrefix(imported, library) && pkg != folder && !(strings.Contains(library, "nats-io") && slices.Contains(server, pkg)) && !strings.HasPrefix(pkg, folder+"/") {
					t.Errorf("%s imports %s, which %s owns", pkg, library, folder)
				}
			}
		}
	}
}

// TestDirectImportsMatchTheTable makes every new dependency between packages a deliberate change to
// testdata/imports.txt.
func TestDirectImportsMatchTheTable(t *testing.T) {
	t.Parallel()
	const module = "positivity-exchange/"
	table, err := os.ReadFile("testdata/imports.txt")
	if err != nil {
		t.Fatal(err)
	}
	allowed := map[string][]string{}
	for line := range strings.Lines(string(table)) {
		if pkg, imports, ok := strings.Cut(line, ":"); ok && !strings.HasPrefix(line, "#") {
			allowed[pkg] = slices.Concat(strings.Fields(imports), []string{"comms"}, sharedHelpers)
		}
	}
	frontEnds := []string{"github.com/gdamore/tcell", "github.com/urfave/cli", "client/tui", "cmd/internal/cmdline"}
	forbidden := map[string][]string{ // import prefixes, by package; "/..." includes the packages below
		"router/...":             {"client/state"},
		"router/internal/relay":  {"net/http"},
		"shard/roomlog":          {"comms/server/accounts"},
		"client/chat":            frontEnds,
		"client/plain":           frontEnds,
		"client/textio":          frontEnds,
		"cmd/internal/ops/admin": frontEnds,
		"cmd/internal/pipe":      frontEnds,
	}
	out, err := exec.Command("go", "list", "-f", `{{.ImportPath}}{{range .Imports}} {{.}}{{end}}`, module+"...").Output()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		pkg := strings.TrimPrefix(fields[0], module)
		top, _, _ := strings.Cut(pkg, "/")
		if allowed[pkg] == nil && pkg != "cmd/px" {
			t.Errorf("%s has no row in testdata/imports.txt", pkg)
		}
		for _, path := range fields[1:] {
			imported, isOurs := strings.CutPrefix(path, module)
			if isOurs && pkg != "cmd/px" && !slices.Contains(allowed[pkg], imported) {
				t.Errorf("%s imports %s, which its row in testdata/imports.txt does not list", pkg, imported)
			}
			for _, prefix := range slices.Concat(forbidden[pkg], forbidden[top+"/..."]) {
				if strings.HasPrefix(imported, prefix) {
					t.Errorf("%s must not import %s", pkg, imported)
				}
			}
		}
	}
}

// TestProgramsContainNoTestCode checks all direct and indirect imports of px and of the SDK.
func TestProgramsContainNoTestCode(t *testing.T) {
	t.Parallel()
	const module = "positivity-exchange/"
	out, err := exec.Command("go", "list", "-deps", "-f", `{{.ImportPath}}{{range .Imports}} {{.}}{{end}}`,
		module+"cmd/px", module+"client/bot").Output()
	if err != nil {
		t.Fatal(err)
	}
	testCode := regexp.MustCompile(`^(testing|` + module + `(cmd/test|resources/testkit|.*test|.*/testcert))(/|$)`)
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		for _, imported := range fields[1:] {
			if testCode.MatchString(imported) {
				t.Errorf("%s imports %s, which is only for tests", fields[0], imported)
			}
		}
	}
}

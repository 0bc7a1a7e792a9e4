package systemtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// restoreSite is a shard and a router with webhooks on their own data directory.
type restoreSite struct {
	*process
	t   *testing.T
	dir string
}

func startRestoreSite(t *testing.T, dir string) restoreSite {
	t.Helper()
	startShard(t, dir, "s1")
	return restoreSite{start(t, "router", "--data", dir, "--listen", "127.0.0.1:0", "--http=", "--gossip", "127.0.0.1:0", "--webhook-listen", "127.0.0.1:0"), t, dir}
}

func (s restoreSite) px(command string, args ...string) string {
	s.t.Helper()
	out, errs, code := px(append([]string{command, "--router", s.addr("client"), "--data", s.dir}, args...)...)
	if code != 0 {
		s.t.Fatalf("px %s %q exited with %d: %s", command, args, code, errs)
	}
	return out
}

func (s restoreSite) hostKey() string {
	return start(s.t, "ssh", "--router", s.addr("client"), "--data", s.dir, "--listen", "127.0.0.1:0").addr("host-key")
}

// backUp runs the package's backup script in kept, and renames its export and secret to name.
func (s restoreSite) backUp(kept, name string) string {
	s.t.Helper()
	script, err := filepath.Abs(filepath.Join(root, "resources/package/backup"))
	if err != nil {
		s.t.Fatal(err)
	}
	cmd := exec.Command("sh", "-ec", `sh "$0"; for f in rooms-*; do mv "$f" "$1${f#rooms-???}"; done`, script, name)
	cmd.Dir, cmd.Env = kept, append(os.Environ(), "PX_DATA="+s.dir, "PATH="+filepath.Dir(pxBinary())+":"+os.Getenv("PATH"))
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("backup: %v\n%s", err, out)
	}
	return filepath.Join(kept, name+".jsonl")
}

func TestLongEveryBackupRestoresAfterARotation(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	site, kept, home := startRestoreSite(t, t.TempDir()), t.TempDir(), t.TempDir()
	identity := connectTo(t, "", site.addr("client")).Cluster()
	if _, errs, code := px("send", "--router", site.addr("client"), "--room", "general", "first"); code != 0 {
		t.Fatal(errs)
	}
	empty := site.backUp(kept, "no-accounts")
	if out, exit := pxInHome(home, "user", "--router", site.addr("client"), "register", "ada"); exit != 0 {
		t.Fatal(out)
	}
	site.px("operator", "add", "ada")
	hostKey, hook := site.hostKey(), createWebhook(t, site.process, site.dir, "alerts", "general")
	before := site.backUp(kept, "before")
	site.px("operator", "remove", "ada")
	site.px("secret", "rotate")
	after := site.backUp(kept, "after")

	for name, c := range map[string]struct {
		export        string
		currentSecret bool // restore with the cluster's current secret instead of a generated one
	}{
		"before the rotation, current secret": {before, true},
		"before the rotation, new secret":     {before, false},
		"after the rotation, new secret":      {after, false},
		"without any account":                 {empty, true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if c.currentSecret {
				if out, err := exec.Command("cp", filepath.Join(kept, "secret"), dir).CombinedOutput(); err != nil {
					t.Fatalf("%v: %s", err, out)
				}
			}
			_, errs, code := px("import", "--data", dir, c.export)
			if code != 0 || strings.Contains(errs, "operator role of ada") != (c.export == before) {
				t.Fatalf("px import exited with %d: %s", code, errs)
			}
			restored := startRestoreSite(t, dir)
			router := restored.addr("client")
			if got := connectTo(t, "", router).Cluster(); got != identity {
				t.Errorf("cluster identity = %s, want %s", got, identity)
			}
			if _, errs, code := px("audit", "--router", router, "--secret-file", before+".secret"); code != exitFailed {
				t.Errorf("px audit with the departed operator's secret exited with %d: %s", code, errs)
			}
			if c.export == empty {
				return
			}
			if got := restored.hostKey(); got != hostKey {
				t.Errorf("host key = %s, want %s", got, hostKey)
			}
			if status, answer := post(t, strings.Replace(hook, site.addr("hooks"), restored.addr("hooks"), 1), "restored"); status != 200 {
				t.Errorf("the webhook answered %d: %s", status, answer)
			}
			if out, exit := pxInHome(home, "user", "--router", router, "register", "--same-as", site.addr("client"), "ada"); exit != 0 {
				t.Fatalf("ada cannot log in: %s", out)
			}
			if out, exit := pxInHome(home, "user", "--router", router, "block", "bob"); exit == 0 {
				t.Errorf("ada is an operator again: %s", out)
			}
			if c.export == before && c.currentSecret {
				restored.px("secret", "rotate")
				if got := connectTo(t, "", router).Cluster(); got != identity {
					t.Errorf("cluster identity after another rotation = %s, want %s", got, identity)
				}
			}
		})
	}
}

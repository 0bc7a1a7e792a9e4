package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/ops/setup"
)

// setupCase is a run of px setup with its outcome.
type setupCase struct {
	config, flags string
	prepare       func(*fakeHost)
	want          values // some variables of the resulting configuration; "" for a missing one
	planned       string // a part of the plan
	problem       string // a part of the error, after which nothing may have changed
}

func checkSetup(t *testing.T, cases []setupCase) {
	t.Helper()
	t.Parallel()
	for i, c := range cases {
		h := setupScenario{config: c.config, prepare: c.prepare}.host(t)
		before := h.describe()
		err := h.setup(c.flags)
		if (err == nil) != (c.problem == "") || err != nil && !strings.Contains(err.Error(), c.problem) {
			t.Errorf("case %d, %q: got the error %v, want %q", i, c.flags, err, c.problem)
		}
		if err != nil && h.describe() != before {
			t.Errorf("case %d, %q: the rejected request has changed the host", i, c.flags)
		}
		for name, want := range c.want {
			if got := h.config()[name]; got != want {
				t.Errorf("case %d, %q: %s is %q, want %q", i, c.flags, name, got, want)
			}
		}
		if !strings.Contains(h.describePlan(), c.planned) {
			t.Errorf("case %d, %q: the plan lacks %q:\n%s", i, c.flags, c.planned, h.describePlan())
		}
	}
}

func webLine(options string) values { return values{"WEB_OPTIONS": options} }

func TestSetupAddsMissingSettings(t *testing.T) {
	const known = "PX_WEB_URL=https://a.example\nWEB_OPTIONS='--listen :443 --acme'"
	checkSetup(t, []setupCase{
		{flags: "--url https://A.example/ --acme", planned: "*.push.apple.com",
			want: values{"PX_WEB_URL": "https://a.example", "WEB_OPTIONS": "--listen :443 --acme", "PX_WEB_PUSH": "true"}},
		{flags: secureFlags + " --listen :8443", want: webLine("--listen :8443 --acme")},
		{flags: "--url https://a.example", want: webLine("--listen 127.0.0.1:8000 --trusted-proxy 127.0.0.1 --tls-cert= --tls-key=")},
		{config: "PX_TLS_CERT=/cert", flags: "--url https://a.example", want: webLine("--listen :443")},
		{config: "PX_WEB_PUSH=false", flags: secureFlags, want: values{"PX_WEB_PUSH": "false"}},
		{flags: "--url http://10.0.0.1:8000", want: values{"WEB_OPTIONS": "--listen :8000", "PX_WEB_PUSH": ""}},
		{flags: "--url http://localhost:8000", want: webLine("--listen localhost:8000")},
		{config: "PX_WEB_URL=https://a.example\nWEB_OPTIONS=", flags: "--acme", want: webLine("--listen :443 --acme")},
		{config: "WEB_OPTIONS='--url https://a.example --acme'", want: values{"PX_WEB_URL": "https://a.example"}},
		{config: known, flags: "--url https://a.example/ --acme", want: webLine("--listen :443 --acme")},
		{config: known, flags: "--url https://b.example --acme", problem: "already has the URL"},
		{config: known, flags: "--listen :444", problem: "--listen differs"},
		{config: "WEB_OPTIONS=--listen=:80", flags: secureFlags, problem: "--acme differs"},
		{problem: "requires --url"},
		{flags: "--url a.example", problem: "use a URL"},
		{flags: "--url http://a.example --acme", problem: "--acme requires"},
		{flags: secureFlags + " --dry-run", problem: "only supported with --recover"},

		{config: "PX_RETENTION=90d", flags: secureFlags, planned: "enable px-machine"},
		{config: "ROUTER_OPTIONS=", flags: secureFlags, planned: "enable px-machine"},
		{config: "ROUTER_OPTIONS=--listen :8080", flags: secureFlags, planned: "enable px-shard@s1"},
	})
}

func TestSettingsOfAFailedSetupDoNotStick(t *testing.T) {
	failAndAdd := func(line string) func(*fakeHost) {
		return func(h *fakeHost) {
			h.failing = setup.Systemctl
			if h.setup(secureFlags) == nil {
				h.t.Fatal("the first run has succeeded")
			}
			h.failing = ""
			h.write(packageConfig, h.read(packageConfig)+line)
		}
	}
	const other = "--url http://b.example:81"
	checkSetup(t, []setupCase{
		{prepare: failAndAdd(""), flags: other, want: values{"PX_WEB_URL": "http://b.example:81", "WEB_OPTIONS": "--listen :81", "PX_WEB_PUSH": ""}},
		{prepare: failAndAdd(""), want: webLine("--listen :443 --acme")},
		{prepare: failAndAdd("WEB_OPTIONS=--http :1"), flags: other, want: webLine("--http :1")},
		{prepare: func(h *fakeHost) { h.check(h.setup(secureFlags)) }, flags: "--url https://a.example", want: webLine("--listen :443 --acme")},
	})
}

func TestSetupChangesDomains(t *testing.T) {
	serve := func(h *fakeHost) { h.serve(secureFlags) }
	serveWith := func(old string) func(*fakeHost) {
		return func(h *fakeHost) {
			serve(h)
			h.write(packageConfig, h.read(packageConfig)+"PX_OLD_URL="+old)
		}
	}
	const next = "--url https://b.example"
	checkSetup(t, []setupCase{
		{prepare: serveWith("https://z.test"), flags: next, want: values{"PX_OLD_URL": "https://a.example,https://z.test"}},
		{prepare: serveWith("https://z.test"), flags: next + " --retire-url https://Z.test/", want: values{"PX_OLD_URL": "https://a.example"}},
		{prepare: serveWith("http://z.test"), flags: next, want: values{"PX_OLD_URL": "https://a.example"}, planned: "stops working"},
		{prepare: serve, flags: next + " --retire-url https://b.example", problem: "no such old URL"},
		{prepare: serve, flags: next + ":8443", problem: "only the host name"},
		{prepare: serve, flags: "--url http://b.example", problem: "only the host name"},
	})
}

func TestSetupCarriesOptionLinesOverOrStops(t *testing.T) {
	const grow = secureFlags + " --machine 10.0.0.1"
	carried := func(options string) values { return values{"MACHINE_OPTIONS": options, "PX_MACHINE": "10.0.0.1"} }
	checkSetup(t, []setupCase{
		{flags: grow, config: "ROUTER_OPTIONS=--listen :8080 --behind-proxy", want: carried("--listen=:8080 --behind-proxy=true")},
		{flags: grow, config: "ROUTER_OPTIONS=--retention 9d\nSHARD_OPTIONS=--retention=9d", want: carried("--retention=9d")},
		{flags: grow, config: `SHARD_OPTIONS="--push-host a --push-host b --rooms '/a b'"`,
			want: carried(`--push-host=a --push-host=b "--rooms=/a b"`)},
		{flags: grow, config: "SHARD_OPTIONS=--gossip :7000\nMACHINE_OPTIONS=--shards 2", want: carried("--shards 2")},
		{flags: grow, config: "ROUTER_OPTIONS=--retention 9d\nSHARD_OPTIONS=--retention 8d", problem: "--retention over from SHARD_OPTIONS"},
		{flags: grow, config: "ROUTER_OPTIONS=--listen :9000", problem: "--listen over from ROUTER_OPTIONS"},
		{flags: grow, config: "SHARD_OPTIONS=--listen :8080", problem: "--listen over from SHARD_OPTIONS"},
		{flags: grow, config: "PX_STORE=nats://a.example", problem: "--store"},
		{flags: grow, config: "PX_MACHINE=10.0.0.2", problem: "already has the address"},
		{flags: secureFlags + " --machine 10.0.0.9", problem: "network interfaces"},
		{flags: grow, planned: "restart px-machine", prepare: func(h *fakeHost) { // Joining machines must get the new setting.
			h.serve(grow)
			h.write(packageConfig, h.read(packageConfig)+"PX_MAX_SESSIONS=9")
		}},
	})
}

func TestSetupJoins(t *testing.T) {
	offering := func(options string) func(*fakeHost) {
		return func(h *fakeHost) {
			h.write("/secret", "hush\n")
			first := values{"WEB_OPTIONS": strings.ReplaceAll(options, "SECRET", h.Root+"/secret"), "PX_WEB_URL": "https://a.example",
				"PX_MACHINE": "10.0.0.2", "PX_DATA": "/data", "PX_OIDC_ALLOW": "any", "PX_TRUSTED_PROXY": "::1",
				"PX_PREVIEW_HOST": "a.test,b.test"}
			var err error
			h.offer, err = sharedSetup(setup.Config{Values: first, Commands: h.app})
			h.check(err)
		}
	}
	const join = "--join TOKEN"
	checkSetup(t, []setupCase{
		{flags: join, prepare: offering("--listen :443 --acme --http :8083"), want: values{"WEB_OPTIONS": "--acme=true --listen=:443",
			"PX_MACHINE": "", "PX_DATA": "/var/lib/px", "PX_OIDC_ALLOW": "any", "PX_TRUSTED_PROXY": "::1",
			"PX_PREVIEW_HOST": "a.test,b.test"}},
		{flags: join, prepare: offering("--tls-cert= --oidc-client-secret-file SECRET"),
			want: values{"WEB_OPTIONS": "--tls-cert=", "PX_OIDC_CLIENT_SECRET_FILE": "/etc/px/oidc-client-secret"}},
		{flags: join + " --listen :443", prepare: offering("--listen 10.0.0.2:443"), want: webLine("--listen=:443")},
		{flags: join, prepare: offering("--listen 10.0.0.2:443"), problem: "with --listen"},
		{flags: join, config: "WEB_OPTIONS=--listen :1", want: webLine("--listen :1")},
		{flags: join, config: "PX_WEB_URL=https://b.example", problem: "but the cluster has"},
		{flags: join, config: "PX_REPLACES=typo", want: values{"PX_REPLACES": ""}},
		{flags: join, prepare: func(h *fakeHost) { h.serve(secureFlags) }, problem: "already has the rooms"},
		{flags: join, prepare: (*fakeHost).replicate, planned: "systemctl start px-machine"},
		{flags: join + " --replaces m1", prepare: (*fakeHost).replicate, problem: "already has the rooms"},
		{flags: join + " --replaces m3", prepare: (*fakeHost).replicate, problem: "already has the rooms"},
		{flags: "--replaces m3", problem: "requires a name and --join"},
		{flags: "--join=", problem: "truncated"},
	})
}

func TestSetupRecoversOnlyASurvivor(t *testing.T) {
	checkSetup(t, []setupCase{
		{flags: "--recover", prepare: (*fakeHost).replicate, config: "MACHINE_OPTIONS=--replaces m9 --http :1\nPX_SECRET_FILE=/secret",
			want: values{"MACHINE_OPTIONS": "--http=:1", "PX_SECRET_FILE": "/secret", "PX_JOIN": "", "PX_RETENTION": "9d"}},
		{flags: "--recover", problem: "nothing to recover"},
		{flags: "--recover", prepare: func(h *fakeHost) { h.serve(secureFlags + " --machine 10.0.0.1") }, problem: "nothing to recover"},
		{flags: "--survivor /m2", problem: "requires --recover"},
		{flags: "--recover --join TOKEN", problem: "cannot be combined"},
		{flags: "--recover", problem: "still runs on m2", prepare: func(h *fakeHost) {
			h.replicate()
			h.others = []string{"m2"}
		}},
		{flags: secureFlags, problem: "repeat sudo px setup --recover", prepare: func(h *fakeHost) {
			h.replicate()
			h.failing = setup.Import
			_ = h.setup("--recover") // It fails after it has moved the data.
		}},
	})
}

func TestRestoreChoosesTheNewestExport(t *testing.T) {
	with := func(files values) func(*fakeHost) {
		return func(h *fakeHost) {
			h.saveBackup("PX_WEB_URL=http://a.example")
			h.check(os.Chtimes(h.Root+"/backup/rooms-Mon.jsonl", time.Time{}, time.Now().AddDate(0, 0, -1)))
			for name, text := range files {
				h.write(name, text)
			}
		}
	}
	const restore, tuesday, incomplete = "--restore BACKUP", "/backup/rooms-Tue.jsonl", "/backup/incomplete.jsonl"
	damaged := with(values{incomplete: fakeExport(2, damagedEnd)})
	ofOtherStorage := func(end string, records ...string) string {
		return `{"px_export":1,"log":"b","partitions":271}` + "\n" + strings.Join(records, "\n") + "\n" + end
	}
	const shared, message, setting = `{"seq":1,"time":1000}`, `{"seq":2,"time":2000}`, `{"seq":1,"in":"@people","time":2000}`
	const monday, below = "/backup/rooms-Mon.jsonl", "/backup/cluster-b/rooms-Tue.jsonl"
	restored, unrelated := ofOtherStorage(intactEnd, shared, message), ofOtherStorage(intactEnd, message)
	empty := ofOtherStorage(intactEnd, setting)
	checkSetup(t, []setupCase{
		{flags: restore, prepare: with(values{tuesday: restored}), planned: "import " + tuesday},
		{flags: restore, prepare: with(values{below: restored, below + ".secret": fakeSecret, "/backup/cluster-b/px.conf": "PX_WEB_URL=http://b"}),
			planned: "import " + below},
		{flags: restore, prepare: with(values{tuesday: unrelated}), problem: "unrelated clusters"},
		{flags: restore, prepare: with(values{below: unrelated}), problem: "unrelated clusters"},
		{flags: restore + "/rooms-Mon.jsonl", prepare: with(values{tuesday: unrelated}), planned: "import " + monday},
		{flags: restore, prepare: with(values{tuesday: unrelated, monday: fakeExport(1, "")}), problem: "another cluster"},
		{flags: restore, prepare: with(values{below: unrelated, monday: "unreadable"}), problem: "another cluster"},
		{flags: restore, prepare: with(values{tuesday: empty}), planned: "import " + monday},
		{flags: restore, prepare: with(values{tuesday: empty, monday: "unreadable"}), problem: "no usable export"},
		{flags: restore, prepare: with(values{monday: empty}), planned: "import " + monday},

		{flags: restore, prepare: with(values{tuesday: fakeExport(2, intactEnd), tuesday + ".secret": fakeSecret}),
			planned: "import " + tuesday + ` "" ` + tuesday + ".secret"},
		{flags: restore, prepare: with(values{tuesday: fakeExport(0, intactEnd)}), planned: "import /backup/rooms-Mon.jsonl"},
		{flags: restore, prepare: with(values{tuesday: fakeExport(1, intactEnd)}), planned: "import " + tuesday},
		{flags: restore, prepare: with(values{tuesday: fakeExport(2, "")}), planned: "skipping rooms-Tue.jsonl"},
		{flags: restore, prepare: with(values{incomplete: fakeExport(2, intactEnd)}), planned: "import " + incomplete},
		{flags: restore, prepare: with(values{incomplete: fakeExport(0, damagedEnd)}), planned: "skipping incomplete.jsonl"},
		{flags: restore, prepare: damaged, problem: "lacks records: incomplete.jsonl"},
		{flags: restore + "/incomplete.jsonl", prepare: damaged, planned: "import " + incomplete},
		{flags: restore + "/rooms-Tue.jsonl", prepare: with(values{tuesday: fakeExport(2, "")}), problem: "--restore"},
		{flags: restore + "/typo", problem: "no such file"},
		{flags: restore, prepare: func(h *fakeHost) { h.write("/backup/secret", "") }, problem: "no usable export"},
		{flags: restore, prepare: func(h *fakeHost) { h.write(tuesday, fakeExport(1, intactEnd)) }, problem: "lacks the cluster secret"},

		{flags: restore, prepare: with(values{fakeData + "secret": "own"}), planned: "import"},
		{flags: restore, prepare: with(values{fakeData + "cluster.json": ""}), problem: "already has the rooms"},
		{flags: restore, prepare: with(values{fakeData + "cluster.json": "", fakeData + "restoring": "other"}), problem: "already has the rooms"},
	})
}

func TestRestoreAdoptsThePortableSettings(t *testing.T) {
	const restore, web = "--restore BACKUP", "PX_WEB_URL=http://a.example\nWEB_OPTIONS=--listen=:1\n"
	saved := func(config string) func(*fakeHost) { return func(h *fakeHost) { h.saveBackup(config) } }
	inherited := func(config string) func(*fakeHost) {
		return func(h *fakeHost) {
			h.saveBackup(config)
			state := fakeState()
			state.Settings = machine.Settings{"retention": "9d", "rooms": "[]"}
			h.check(state.Save(h.Root + "/backup"))
		}
	}
	checkSetup(t, []setupCase{
		{flags: restore, prepare: saved(web + "TZ=UTC\nPX_DATA=/a\nPX_SECRET=a\nPX_STORE=a\nNATS_CA=/a"), want: values{"TZ": "UTC",
			"PX_DATA": "/var/lib/px", "PX_SECRET": "", "PX_STORE": "", "NATS_CA": "", "WEB_OPTIONS": "--listen=:1", "MACHINE_OPTIONS": "--shards 1"}},
		{flags: restore, prepare: saved(web + "TZ=UTC"), config: "TZ=CET", want: values{"TZ": "CET"}},
		{flags: restore, prepare: saved(web + "ROUTER_OPTIONS=--listen :2"), want: values{"ROUTER_OPTIONS": "--listen :2", "MACHINE_OPTIONS": ""}},
		{flags: restore, prepare: saved(web + "PX_JOIN=pxjoin_a"), want: values{"PX_JOIN": "", "MACHINE_OPTIONS": "--shards 1"}},
		{flags: restore, prepare: saved(web + "MACHINE_OPTIONS=--machine 10.0.0.1 --retention 9d"), want: values{"MACHINE_OPTIONS": "--retention=9d"}},
		{flags: restore + " --url http://b.example", prepare: saved(web + "PX_OLD_URL=http://b.example"),
			want: values{"PX_WEB_URL": "http://b.example", "PX_OLD_URL": ""}},
		{flags: restore + " --url http://a.example/", prepare: saved(web + "PX_OLD_URL=http://b.example"),
			want: values{"PX_OLD_URL": "http://b.example"}},
		{flags: restore, prepare: inherited(web), want: values{"PX_RETENTION": "9d", "PX_ROOMS": ""}},
		{flags: restore, prepare: inherited(web + "PX_RETENTION=off"), want: values{"PX_RETENTION": "off"}},
		{flags: restore + " --listen :2", prepare: saved(web), want: webLine("--listen :2")},
		{flags: restore + " --url http://a.example", prepare: saved(""), want: webLine("--listen :80")},
		{flags: restore, prepare: saved(""), problem: "as in --url"},
		{flags: restore, prepare: saved(web + "PX_TLS_KEY=/no/key\nSHARD_OPTIONS=--rooms /no/rooms"), problem: "/no/key (--tls-key), /no/rooms (--rooms)."},
		{flags: restore, prepare: saved(web), config: "PX_JOIN=pxjoin_a", problem: "remove the join token"},

		{flags: restore, prepare: saved(web + "WEB_OPTIONS=--listen old.example:80 --http 10.9.9.9:8083 --router 10.9.9.9 --tls-cert="),
			want: webLine("--listen=:80 --http=127.0.0.1:8083 --tls-cert=")},
		{flags: restore, prepare: saved(web + "WEB_OPTIONS=--listen 10.9.9.9:8000"), want: webLine("--listen=127.0.0.1:8000")},
		{flags: restore, prepare: saved(web + "PX_WEBHOOK_LISTEN=[fd00::9]:8082\nPX_ADVERTISE=10.9.9.9\nPX_HTTP=off\nPX_TRUSTED_PROXY=10.9.9.9"),
			want: values{"PX_WEBHOOK_LISTEN": "127.0.0.1:8082", "PX_ADVERTISE": "", "PX_HTTP": "off", "PX_TRUSTED_PROXY": "10.9.9.9"}},
		{flags: restore, prepare: saved(web + "MACHINE_OPTIONS=--listen 10.0.0.1:8080 --public a.example:8080"),
			want: values{"MACHINE_OPTIONS": "--listen 10.0.0.1:8080 --public a.example:8080"}},
	})
}

// A restore checks the files of these flags, and would overlook one that only its help text marks.
func TestServerFlagsDeclareTheirFiles(t *testing.T) {
	t.Parallel()
	app := newApp()
	for _, line := range setup.OptionLines() {
		for _, f := range app.Command(line.Command).Flags {
			if flag, ok := f.(*cli.StringFlag); ok && flag.TakesFile != strings.Contains(flag.Usage, "`FILE`") {
				t.Errorf("px %s --%s: TakesFile is %t; use cmdline.FileFlag", line.Command, flag.Name, flag.TakesFile)
			}
		}
	}
}

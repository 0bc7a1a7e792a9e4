package systemtest

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client/access"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

func TestChartNamesThisRelease(t *testing.T) {
	for _, version := range findInSource(t, `(?m)^(?:version|appVersion): (.*)`, "resources/package/chart/Chart.yaml") {
		if version != comms.Release {
			t.Errorf("the chart has version %s, want %s", version, comms.Release)
		}
	}
}

func TestChartUsesOrRejectsEachValue(t *testing.T) {
	t.Parallel()
	requireProgram(t, "helm")
	for value, isKnown := range map[string]bool{
		"replicaCount": false, "volumes.data.storageClassName": false, "volumes.logs.size": false, "ingress.host": false,
		"labels.a": true, "podLabels.a": true, "podAnnotations.a": true, "service.annotations.a": true,
		"podSecurityContext.runAsUser": true, "securityContext.runAsUser": true,
	} {
		values := "image.repository=px,url=https://chat.example.org," + value + "=marker"
		out, errs, status := runCommand(exec.Command("helm", "template", "px", root+"/resources/package/chart", "--set", values))
		if (status == 0) != isKnown || strings.Contains(out, "marker") != isKnown {
			t.Errorf("%s: status %d, %s; want that it is used: %v", value, status, errs, isKnown)
		}
	}
}

// Helm reads every number in a values file as a float, and off as false.
func TestChartRendersOrRejectsEachType(t *testing.T) {
	t.Parallel()
	requireProgram(t, "helm")
	const rejected = ""
	for _, c := range []struct{ values, want string }{
		{"image: {tag: 20270101}", `"px:20270101"`},
		{"image: {tag: 0}", `"px:0"`},
		{"image: {tag: '1.10'}", `"px:1.10"`},
		{"image: {tag: null}", `"px:` + comms.Release},
		{"image: {tag: 1.10}", rejected},
		{"image: {tag: 12345678901234567890}", rejected},
		{"image: {pullSecrets: [a]}", `- name: "a"`},
		{"image: {pullSecrets: [{name: a}]}", `- name: "a"`},
		{"image: {pullSecrets: [{secret: a}]}", rejected},
		{"extraArgs: [--retention, 20000000]", `- "20000000"`},
		{"extraArgs: [--rate-limit, 0.5]", `- "0.5"`},
		{"extraArgs: [--retention, off]", rejected},
		{"extraArgs: [{a: b}]", rejected},
		{"extraEnv: [A=b]", rejected},
		{"extraEnv: [{name: A, value: 1}]", rejected},
		{"extraVolumes: [a]", rejected},
		{"extraVolumeMounts: [a]", rejected},
		{"tolerations: [a]", rejected},
		{"nodeSelector: {a: true}", rejected},
		{"trustedProxies: [{cidr: 10.0.0.0/8}]", rejected},
		{"volumes: {data: {size: 10000000000}}", "storage: 10000000000"},
		{"volumes: {data: {size: [1Gi]}}", rejected},
		{"volumes: {data: {storageClass: {name: a}}}", rejected},
		{"resources: {limits: 1Gi}", rejected},
		{"service: {type: 'a # b'}", rejected},
		{"clusterDomain: 'a: b'", rejected},
		{"machines: null", rejected},
		{"enabled: false", rejected},
	} {
		helm := exec.Command("helm", "template", "px", root+"/resources/package/chart", "--values", "-",
			"--set", "image.repository=px,url=https://chat.example.org")
		helm.Stdin = strings.NewReader(c.values)
		out, errs, status := runCommand(helm)
		if (status != 0) != (c.want == rejected) || !strings.Contains(out, c.want) {
			t.Errorf("%s: got status %d, %s; want the output %q", c.values, status, errs, c.want)
		}
	}
}

func TestChartIsAnOptionalSubchart(t *testing.T) {
	t.Parallel()
	requireProgram(t, "helm")
	parent := t.TempDir()
	shell(t, root, `mkdir "$0/charts"; cp -r resources/package/chart "$0/charts/px"`, parent)
	shell(t, parent, `echo "$0" >Chart.yaml`,
		`{apiVersion: v2, name: parent, version: 1.0.0, dependencies: [{name: px, version: "*", condition: px.enabled}]}`)
	for _, isEnabled := range []bool{true, false} {
		values := fmt.Sprint("px.image.repository=px,px.url=https://chat.example.org,px.enabled=", isEnabled)
		out, errs, status := runCommand(exec.Command("helm", "template", "chat", parent, "--set", values))
		if status != 0 || strings.Contains(out, "StatefulSet") != isEnabled {
			t.Errorf("enabled=%v: got status %d, %s%s", isEnabled, status, errs, out)
		}
	}
}

// TestLongChartFirstStart also wipes the founder halfway, and in the end a majority.
func TestLongChartFirstStart(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	s := newStatefulSet(t, "https://chat.example.org")
	s.render("machines=3,extraArgs={--listen=:8080}") // The nodes would then advertise their long names.
	s.start(0)
	s.start(1)
	s.updateDNS()
	s.awaitLog(0, s.hostName(2)+":8080 (the name does not resolve)")

	delete(s.dns, 0) // px-2 answers the founder, but cannot join.
	s.start(2)
	s.dns[2] = s.pods[2].machine.Addr()
	s.writeHosts(0, s.pods[0].machine.Addr())
	s.awaitLog(1, "joined the cluster")
	if s.pods[0].isReady() {
		t.Error("the founder serves before the rooms are replicated")
	}
	s.wipe(0)
	s.start(0)
	s.updateDNS()
	s.awaitLog(1, "cannot complete the founding")
	for i := range 3 {
		s.awaitReady(i)
	}

	s.await("the setup link", func() bool { return len(s.pods[0].Ready()) > 0 })
	_, code, _ := strings.Cut(<-s.pods[0].Ready(), "=")
	router := "--router=" + s.hostName(2) + ":8080"
	s.exec(2, "user", "register", router, "--code", code, "ada")
	s.exec(2, "send", router, "--user", "ada", "--room", "general", "hello")
	if got := s.exec(2, "tail", router, "--user", "ada", "--no-follow", "general"); !strings.Contains(got, "hello") {
		t.Errorf("the room has %q", got)
	}
	if len(s.pods[1].Ready())+len(s.pods[2].Ready()) > 0 {
		t.Error("another pod has printed a setup link too")
	}

	s.wipe(1)
	s.wipe(2)
	s.start(1)
	s.start(2)
	s.updateDNS()
	s.awaitLog(1, "a replacement requires a majority")
	s.await("the survivor to count empty peers as lost", func() bool {
		_, body := request(t, "GET", "http://"+s.pods[0].addr("web-metrics")+"/readyz", "", "")
		return strings.Contains(body, "only 1 of the 3 machines")
	})
}

// keepSending sends a message every second. stop returns those that were acknowledged.
func keepSending(t *testing.T, user urlUser) (stop func() []string) {
	ctx, cancel := context.WithCancel(t.Context())
	var acknowledged []string
	var sending sync.WaitGroup
	sending.Go(func() {
		for n := 0; ctx.Err() == nil; n++ {
			text := fmt.Sprintf("message %d.", n)
			cmd := exec.CommandContext(ctx, pxBinary(), "send", "--room", "general", text)
			cmd.Env = append(os.Environ(), user.env...)
			if output, err := cmd.CombinedOutput(); err == nil {
				acknowledged = append(acknowledged, text)
			} else if ctx.Err() == nil {
				t.Logf("not acknowledged: %s", output)
			}
			sleep(ctx, time.Second)
		}
	})
	t.Cleanup(sending.Wait)
	return func() []string {
		cancel()
		sending.Wait()
		return acknowledged
	}
}

func TestSoakChartGrowsUpdatesAndRestores(t *testing.T) {
	testlevel.Soak(t)
	requireProgram(t, "nginx")
	ingress, files := freeAddr(t), newWebCertificate(t)
	s := newStatefulSet(t, "https://"+ingress)
	service, err := net.Listen("tcp", "127.0.0.1:0")
	s.must(err)
	defer service.Close()
	go forwardConns(service, s.dial)
	startNginx(t, ingress, service.Addr().String(), files)

	s.apply("machines=1")
	s.await("the setup link", func() bool { return len(s.pods[0].Ready()) > 0 })
	_, code, _ := strings.Cut(<-s.pods[0].Ready(), "=")
	ada := newURLUser(t, s.url, "SSL_CERT_FILE="+files.CA)
	ada.run(0, "user", "register", "--code", code, "ada")
	ada.env = append(ada.env, "PX_USER=ada")
	path, content := randomFile(t, "kept.bin", 1<<20)
	ada.run(0, "create", "go")
	var upload struct{ Seq json.Number }
	s.must(json.Unmarshal([]byte(ada.run(0, "send", "--room", "go", "--json", "--file", path)), &upload))
	bob := startChromium(t, "--ignore-certificate-errors").signUp(access.InvitationLink(s.url, s.exec(0, "invite")), "bob")
	stopSending := keepSending(t, ada)
	var acknowledged []string
	step := func(name string, do func()) {
		began, text := time.Now(), "after "+name+"."
		do()
		bob.say(text)
		bob.seeStored(text)
		acknowledged = append(acknowledged, text)
		t.Logf("%s: %s", name, time.Since(began).Round(time.Second))
	}
	expectOutdated := func() {
		s.must(exec.Command("cp", "-aT", s.path("snapshot", 0), s.path("data", 0)).Run())
		outdated := s.launch(0)
		await(t, "the exit of the outdated pod", func() bool { return !outdated.Alive() })
		if log := outdated.Logged(); !strings.Contains(log, "outdated") || strings.Contains(log, "taking over") {
			t.Error("a volume from before the growth has served users")
		}
		s.wipe(0)
	}

	step("a snapshot", func() {
		s.stop(0)
		s.must(exec.Command("cp", "-a", s.path("data", 0), s.path("snapshot", 0)).Run())
		s.apply("machines=1")
	})
	step("one to three", func() { s.apply("machines=3,extraArgs={--retention=400d}") })
	step("a rolling update", func() { s.apply("machines=3") })
	step("new addresses for all", func() {
		for i := range 3 {
			s.kill(i)
		}
		s.apply("machines=3")
	})
	step("a wiped first volume", func() {
		s.wipe(0)
		expectOutdated()
		s.dns = map[int]string{1: s.dns[0], 2: s.dns[1]}
		s.render("machines=3,restore=/backup,newCluster=true") // Forgotten values must not matter.
		s.start(0)
		s.awaitLog(0, "the name leads to")
		if s.pods[0].isReady() {
			t.Error("the empty machine serves users")
		}
		s.updateDNS()
		s.awaitReady(0)
	})
	step("three to five", func() {
		s.apply("machines=5")
		s.await("five replicas", func() bool {
			sleep(t.Context(), 2*time.Second)
			return strings.Contains(s.exec(0, "machine", "list"), "may fail now: 2")
		})
	})
	step("two wiped volumes", func() {
		s.wipe(1)
		s.wipe(2)
		s.start(1)
		s.start(2)
		s.updateDNS()
		s.awaitReady(1)
		s.awaitReady(2)
	})
	s.await("a scheduled backup", func() bool {
		_, err := os.Stat(s.path("backup", 4) + "/secret")
		return err == nil
	})
	acknowledged = append(acknowledged, stopSending()...)
	s.backUp(0)
	step("an older backup", func() {})
	s.backUp(2)
	step("a restore", func() {
		for i := range 5 {
			s.wipe(i)
		}
		expectOutdated() // Only its backups show that.
		s.must(os.RemoveAll(s.path("backup", 0)))
		s.must(exec.Command("cp", "-aT", s.path("snapshot", 0), s.path("data", 0)).Run())
		s.start(0)
		s.awaitReady(0)
		s.exec(0, "invite") // Its backup has the newest record, but must not be restored.
		s.backUp(0)
		s.wipe(0)

		s.render("machines=1")
		s.start(0)
		s.awaitLog(0, "there are backups")
		s.stop(0)
		s.render("machines=3,restore=/backup")
		for i := range 3 {
			s.start(i)
		}
		s.updateDNS()
		s.awaitLog(0, s.hostName(2)+":8080 has a newer backup")
		for i := range 3 {
			s.stop(i)
		}
		s.apply("machines=3,restore=/backup,firstPeer=2")
	})

	stored := ada.run(0, "tail", "--since", "0", "--no-follow", "general")
	for _, text := range acknowledged {
		if n := strings.Count(stored, text); n != 1 {
			t.Errorf("%q is stored %d times", text, n)
		}
	}
	t.Logf("checked %d acknowledged messages", len(acknowledged))
	if ada.run(0, "get", "go", upload.Seq.String()) != strings.TrimSpace(string(content)) {
		t.Error("the uploaded file has changed")
	}
}

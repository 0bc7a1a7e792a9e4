package systemtest

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"positivity-exchange/cmd/internal/load/child"
	"positivity-exchange/cmd/test/faulttest/netns"
	"positivity-exchange/membership"
)

// podNamespace makes the pods' host names longer than the protocol's limit for addresses.
const podNamespace = "a-namespace-whose-name-is-long-enough-to-matter"

// manifest has the fields of the chart's StatefulSet that affect a process.
type manifest struct {
	Kind string
	Spec struct {
		Replicas    int
		ServiceName string `yaml:"serviceName"`
		Template    struct {
			Spec struct {
				GracePeriod int `yaml:"terminationGracePeriodSeconds"`
				Containers  []container
			}
		}
	}
}

type container struct {
	Args []string
	Env  []struct {
		Name, Value string
		From        map[string]map[string]string `yaml:"valueFrom"`
	}
	Ports []struct {
		Name string
		Port string `yaml:"containerPort"`
	}
	Mounts []struct {
		Name string
		Path string `yaml:"mountPath"`
	} `yaml:"volumeMounts"`
	Liveness  podProbe `yaml:"livenessProbe"`
	Readiness podProbe `yaml:"readinessProbe"`
}

type podProbe struct {
	Get struct{ Path, Port string } `yaml:"httpGet"`
}

// statefulSet runs the rendered chart as Kubernetes would. Each start of a pod has a new network namespace and address.
type statefulSet struct {
	t                *testing.T
	dir, url, secret string
	network          *netns.Network
	manifest         manifest
	dns              map[int]string // addresses by ordinal, as other pods resolve them

	mu   sync.Mutex // only the test's goroutine changes pods
	pods map[int]*pod
}

type pod struct {
	*child.Process
	container
	machine *netns.Machine
}

func newStatefulSet(t *testing.T, url string) *statefulSet {
	requireProgram(t, "helm")
	network, err := netns.New()
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() { network.Close() })
	reserveCPU(t)
	secret := membership.Secret{Present: membership.NewSecret()}.String()
	return &statefulSet{t: t, dir: t.TempDir(), url: url, secret: secret, network: network, dns: map[int]string{}, pods: map[int]*pod{}}
}

func (s *statefulSet) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// render sets the template of the pods that start from now on.
func (s *statefulSet) render(values string) {
	values += ",image.repository=px,trustedProxies={" + s.network.Host() + "},url=" + s.url
	chart := filepath.Join(root, "resources/package/chart")
	out, errs, status := runCommand(exec.Command("helm", "template", "px", chart, "--namespace", podNamespace, "--set", values))
	if status != 0 {
		s.t.Fatal(errs)
	}
	s.manifest = manifest{}
	for documents := yaml.NewDecoder(strings.NewReader(out)); s.manifest.Kind != "StatefulSet"; {
		s.must(documents.Decode(&s.manifest))
	}
}

// apply is helm upgrade --install: it starts the missing pods, and then updates the others, from the highest ordinal.
func (s *statefulSet) apply(values string) {
	s.render(values)
	old := len(s.pods)
	for i := old; i < s.manifest.Spec.Replicas; i++ {
		s.start(i)
	}
	s.updateDNS()
	for i := s.manifest.Spec.Replicas - 1; i >= 0; i-- {
		if i < old {
			s.stop(i)
			s.start(i)
			s.updateDNS()
		}
		s.awaitReady(i)
	}
}

func (s *statefulSet) path(name string, i int) string {
	return filepath.Join(s.dir, fmt.Sprint(name, "-px-", i))
}

func (s *statefulSet) hostName(i int) string {
	return fmt.Sprintf("px-%d.%s.%s.svc.cluster.local", i, s.manifest.Spec.ServiceName, podNamespace)
}

// writeHosts gives a pod the names in DNS, and its own current address.
func (s *statefulSet) writeHosts(i int, own string) {
	addrs, text := maps.Clone(s.dns), "127.0.0.1 localhost\n"
	addrs[i] = own
	for other, addr := range addrs {
		text += addr + " " + s.hostName(other) + "\n"
	}
	f, err := os.OpenFile(s.path("hosts", i), os.O_CREATE|os.O_WRONLY, 0o600)
	s.must(err)
	_, err = fmt.Fprintf(f, "%-1000s", text) // Truncating the file would let the pod read an empty one.
	s.must(errors.Join(err, f.Close()))
}

func (s *statefulSet) updateDNS() {
	for i, p := range s.pods {
		s.dns[i] = p.machine.Addr()
	}
	for i, p := range s.pods {
		s.writeHosts(i, p.machine.Addr())
	}
}

// command returns a px command with a pod's variables, volumes and host names.
func (s *statefulSet) command(i int, c container, args ...string) *exec.Cmd {
	var replacements []string
	for _, mount := range c.Mounts {
		s.must(os.MkdirAll(s.path(mount.Name, i), 0o700))
		replacements = append(replacements, mount.Path, s.path(mount.Name, i))
	}
	env := append(os.Environ(), "HOME="+s.path("data", i), "XDG_STATE_HOME=")
	for _, variable := range c.Env {
		value := strings.NewReplacer(replacements...).Replace(variable.Value)
		if variable.From["secretKeyRef"] != nil {
			value = s.secret
		}
		if variable.From["fieldRef"]["fieldPath"] == "metadata.name" {
			value = fmt.Sprint("px-", i)
		}
		env = append(env, variable.Name+"="+value)
		replacements = append(replacements, "$("+variable.Name+")", value)
	}
	const script = `mount --bind "$0" /etc/hosts && mount --bind /dev/null /etc/resolv.conf && exec "$@"`
	cmd := netns.IsolatedCommand("sh", "-c", script, s.path("hosts", i), pxBinary())
	for _, arg := range args {
		cmd.Args = append(cmd.Args, strings.NewReplacer(replacements...).Replace(arg))
	}
	cmd.Env = env
	return cmd
}

// start starts a pod, and waits for its liveness probe. Other pods still resolve its old address.
func (s *statefulSet) start(i int) {
	p := s.launch(i)
	s.await("liveness", func() bool { return p.passes(p.Liveness) })
}

func (s *statefulSet) launch(i int) *pod {
	p := &pod{container: s.manifest.Spec.Template.Spec.Containers[0]}
	var err error
	p.machine, err = s.network.Machine(s.hostName(i))
	s.must(err)
	s.writeHosts(i, p.machine.Addr())
	opts := child.Options{Name: s.hostName(i), Log: s.path("log-"+p.machine.Addr(), i), Ready: "http", Start: p.machine.Start}
	p.Process, err = child.Start(s.command(i, p.container, p.Args...), opts)
	s.must(err)
	s.t.Cleanup(func() {
		p.Kill()
		if s.t.Failed() {
			s.t.Logf("px-%d at %s:\n%s", i, p.machine.Addr(), p.Logged())
		}
	})
	s.mu.Lock()
	s.pods[i] = p
	s.mu.Unlock()
	return p
}

func (s *statefulSet) stop(i int) {
	s.must(s.pods[i].Terminate(s.t.Context(), time.Duration(s.manifest.Spec.Template.Spec.GracePeriod)*time.Second))
	s.kill(i)
}

func (s *statefulSet) kill(i int) {
	s.pods[i].Kill()
	s.must(s.network.Isolate(s.pods[i].machine))
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.pods, i)
}

// wipe kills a pod, and empties its data volume.
func (s *statefulSet) wipe(i int) {
	s.kill(i)
	s.must(os.RemoveAll(s.path("data", i)))
}

// exec is kubectl exec. It returns the standard output.
func (s *statefulSet) exec(i int, args ...string) string {
	s.t.Helper()
	out, err := s.tryExec(i, args...)
	s.must(err)
	return out
}

func (s *statefulSet) tryExec(i int, args ...string) (string, error) {
	var out, errs strings.Builder
	cmd := s.command(i, s.pods[i].container, args...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	s.must(s.pods[i].machine.Start(cmd))
	if err := cmd.Wait(); err != nil {
		return "", fmt.Errorf("px %v: %w: %s", args, err, &errs)
	}
	return strings.TrimSpace(out.String()), nil
}

// backUp runs px backup in a pod, after any scheduled backup that is in progress.
func (s *statefulSet) backUp(i int) {
	s.t.Helper()
	s.await("a backup", func() bool {
		_, err := s.tryExec(i, "backup", "/backup")
		if err != nil && strings.Contains(err.Error(), "another px backup") {
			return false
		}
		s.must(err)
		return true
	})
}

// await also fails the test if a pod exits.
func (s *statefulSet) await(what string, done func() bool) {
	s.t.Helper()
	await(s.t, what, func() bool {
		for i, p := range s.pods {
			if !p.Alive() {
				s.t.Fatalf("px-%d has exited", i)
			}
		}
		return done()
	})
}

func (s *statefulSet) awaitReady(i int) {
	s.t.Helper()
	s.await(fmt.Sprint("readiness of px-", i), s.pods[i].isReady)
}

func (s *statefulSet) awaitLog(i int, want string) {
	s.t.Helper()
	s.await("a log line with "+want, func() bool { return strings.Contains(s.pods[i].Logged(), want) })
}

// dial connects to a ready pod, as the Service does.
func (s *statefulSet) dial() (net.Conn, error) {
	s.mu.Lock()
	pods := slices.Collect(maps.Values(s.pods))
	s.mu.Unlock()
	if i := slices.IndexFunc(pods, (*pod).isReady); i >= 0 {
		return net.DialTimeout("tcp", pods[i].addr("web"), time.Second)
	}
	return nil, io.EOF
}

func (p *pod) addr(portName string) string {
	for _, port := range p.Ports {
		if port.Name == portName {
			return net.JoinHostPort(p.machine.Addr(), port.Port)
		}
	}
	return ""
}

func (p *pod) isReady() bool { return p.passes(p.Readiness) }

func (p *pod) passes(probe podProbe) bool {
	kubelet := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := kubelet.Get("http://" + p.addr(probe.Get.Port) + probe.Get.Path)
	return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
}

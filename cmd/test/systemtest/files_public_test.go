package systemtest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// TestLongLargestFilePassesThroughEveryClient relays a file from a script to SSH, the browser, the terminal and back. The
// certificate covers only the public address, so no client can reach a shard.
func TestLongLargestFilePassesThroughEveryClient(t *testing.T) {
	testlevel.Long(t)
	for _, store := range []string{"sqlite", "jetstream"} {
		t.Run(store, func(t *testing.T) {
			term := newTerminal(t)
			c, flags := newPublicTLSCluster(t)
			if store == "jetstream" {
				flags = append(flags, "--store", natstest.Start(t, natstest.Config{}).URL())
			}
			start(t, append([]string{"up", "--no-client", "--shards", "1"}, flags...)...)
			path, content := randomFile(t, "large.bin", comms.MaxFileSize)
			h := startSSH(t, &cluster{dir: c.dir, router: c.router}, "--tls-ca", c.files.CA)
			web := startWeb(t, c.dir, c.router, "--tls-ca", c.files.CA)

			home := t.TempDir()
			awaitOutput(t, home, 0, "ada", "user", "register", "--router", c.router, "--tls-ca", c.files.CA, "ada")
			awaitOutput(t, home, 0, `"seq":1,`, "send", "--router", c.router, "--tls-ca", c.files.CA, "--user", "ada", "--room", "go", "--id", "a", "--json", "--file", path)

			ssh := h.ssh("bob", h.newKey("key", "ed25519"))
			received, _, _ := h.run("", ssh, "get", "go", "1")
			if _, errs, status := h.run(received, ssh, "send", "go", "--file", "ssh.bin"); status != 0 {
				t.Fatal(errs)
			}

			p := startChromium(t).signUp(web.addr("url")+"/#go", "cy")
			p.see("#rows .file", "ssh.bin")
			p.eval(`void fetch($('[data-seq="2"] .file').href).then(r => r.blob()).then(blob => {
				const dataTransfer = new DataTransfer()
				dataTransfer.items.add(new File([blob], 'web.bin'))
				Object.assign($('#picker'), {files: dataTransfer.files}).dispatchEvent(new Event('change'))
			})`)
			p.await(`$('#attachments input')`)
			p.click("#send", "")
			p.see("#rows .file", "web.bin")

			w := term.open("dee", 160, 24, fmt.Sprintf("XDG_DOWNLOAD_DIR=%s exec %s client --user dee --room go --router %s --tls-ca %s", home, pxBinary(), c.router, c.files.CA))
			w.seeRegistered("dee")
			w.line("/save 3")
			w.seeText("saved as")
			saved := filepath.Join(home, "web.bin")
			if got, err := os.ReadFile(saved); err != nil || !bytes.Equal(got, content) {
				t.Fatalf("the terminal saved %d bytes that differ from the original: %v", len(got), err)
			}
			w.line("/upload " + saved)
			w.seeText("/save 4")
			if got := c.px("get", "go", "4"); got != string(content) {
				t.Errorf("px get printed %d bytes that differ from the original", len(got))
			}
		})
	}
}

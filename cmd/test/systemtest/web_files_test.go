package systemtest

import (
	"bytes"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongWebPastedScreenshotIsSharedFoundAndDeleted also drops an SVG that pretends to be a picture.
func TestLongWebPastedScreenshotIsSharedFoundAndDeleted(t *testing.T) {
	testlevel.Long(t)
	const room = "web-files"
	c := useSharedCluster(t, room)
	t.Parallel()
	url := startWeb(t, c.dir, c.router).addr("url")
	p := startChromium(t).signUp(url+"/#"+room, "web-filer")

	p.say("/upload " + filepath.Join(c.dir, "secret"))
	p.see("body", "use the attach button")
	p.eval(`void ($('#input').value = '')`)

	p.eval(`void Object.assign(document.createElement('canvas'), {width: 640, height: 480}).toBlob(png => {
		const clipboardData = new DataTransfer()
		clipboardData.items.add(new File([png], 'image.png'))
		$('#input').dispatchEvent(new ClipboardEvent('paste', {clipboardData, bubbles: true}))
	})`)
	p.await(`$('#attachments input')?.value.startsWith('screenshot-')`)
	p.press("Enter", 0)
	p.await(`$('#rows .picture img')?.naturalWidth === 640 && !$('#attachments input') && !$('#outbox > *')`)
	if out, _ := mustPx(t, 0, "search", "--router", c.router, room, "screenshot"); !strings.Contains(out, "[file] screenshot-") {
		t.Errorf("the search found %q", out)
	}
	seq := p.eval(`$('#rows .picture').closest('[data-seq]').dataset.seq`)
	if png, _ := mustPx(t, 0, "get", "--router", c.router, room, seq); !strings.HasPrefix(png, "\x89PNG") {
		t.Errorf("px get printed %.20q", png)
	}
	link := p.eval(`$('#rows .picture').href`)
	response, err := http.Get(link)
	if err != nil {
		t.Fatal(err)
	}
	if response.Body.Close(); response.StatusCode != http.StatusForbidden {
		t.Errorf("without the cookie: %s", response.Status)
	}
	p.say("/delete #" + seq)
	p.await(`!$('#rows .picture')`)
	p.eval(`void fetch("` + link + `").then(r => window.deleted = r.status)`)
	p.await(`window.deleted === 404`)

	p.eval(`{
		const dataTransfer = new DataTransfer(), svg = '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>'
		dataTransfer.items.add(new File([svg.padEnd(10 << 20)], ':smile: <b>.png'))
		void document.body.dispatchEvent(new DragEvent('drop', {dataTransfer, bubbles: true}))
	}`)
	p.say("a caption")
	p.see("#rows .file", ":smile: <b>.png")
	p.await(`!$('#rows .picture')`)
	p.eval(`void fetch($('#rows .file').href).then(async r => window.got = r.headers.get('Content-Disposition').split(';')[0] + (await r.blob()).size)`)
	p.await(`window.got === 'attachment' + (10 << 20)`)

	// Another user's file appears too.
	other := registerUsers(t, c.router, "web-filer-2")["web-filer-2"]
	if err := other.Join(t.Context(), room, nil); err != nil {
		t.Fatal(err)
	}
	message, err := other.Upload(t.Context(), client.Upload{Room: room, Name: "page.png", Content: bytes.NewReader(p.screenshot())})
	if err == nil {
		_, err = other.PostRecord(message)
	}
	if err != nil {
		t.Fatal(err)
	}
	p.await(`$('#rows .picture img')?.naturalWidth > 0`)

	// The retry of an upload stores nothing.
	before := storedFiles(t, c.dir, room)
	for range 2 {
		p.eval(`window.reply = null; void fetch('files/` + room + `?user=web-filer&id=again&name=a.txt',
			{method: 'POST', body: 'text'}).then(r => window.reply = r.status)`)
		p.await(`window.reply === 200`)
	}
	if added := storedFiles(t, c.dir, room) - before; added != 1 {
		t.Errorf("an upload and its retry stored %d files", added)
	}
}

func TestLongWebPlaysRecordingsAndGroupsPictures(t *testing.T) {
	testlevel.Long(t)
	const room = "web-media"
	c := useSharedCluster(t, room)
	t.Parallel()
	network := newFaultyNetwork(t)
	network.switchTo(startWeb(t, c.dir, c.router))
	p := startChromium(t).signUp(network.url+"/#"+room, "web-listener")

	// The header describes 8,000 one-byte samples per second.
	const header = "RIFF\xff\xff\xff\xffWAVEfmt \x10\x00\x00\x00\x01\x00\x01\x00@\x1f\x00\x00@\x1f\x00\x00\x01\x00\x08\x00data\x00\x00\x40\x00"
	p.attachFile("long.wav", append([]byte(header), make([]byte, 4<<20)...))
	p.attachFile("page.mp4", []byte("<!doctype html>"))
	p.say("listen")
	p.await(`$('#rows article:has(video) > .text')?.textContent.includes('listen')`)
	p.await(`$('#rows video') && (window.player = $('#rows audio')).readyState === 0`)
	recordingURL := p.eval(`window.recording = player.src`)
	p.eval(`player.currentTime = 300; void player.play()`)
	p.await(`player.currentTime > 300`)
	p.say("/react #" + p.eval(`player.closest('[data-seq]').dataset.seq`) + " 👍")
	p.await(`$('#rows .reactions')`)
	network.cut()
	p.say("still playing")
	p.seeStored("still playing")
	p.await(`player.isConnected && !player.paused`)
	for ranges, want := range map[string]string{
		"8-11": "206 bytes 8-11/4194348 audio/wav WAVE", "5000000-": "416 bytes */4194348",
	} {
		p.eval(`void fetch(player.src, {cache: 'no-store', headers: {Range: 'bytes=` + ranges + `'}}).then(async r => window.got =
			[r.status, r.headers.get('Content-Range'), r.headers.get('Content-Type'), await r.text()].join(' ').trim())`)
		p.await(`window.got === '` + want + `'`)
	}
	p.eval(`void $('#rows video').play().catch(() => {})`)
	p.see("#notice", "Cannot play page.mp4")
	for request, want := range map[string]string{
		`{method: 'HEAD', headers: {Range: 'bytes=0-1'}}`: "200 true",
		`{headers: {'If-None-Match': '"x", W/' + tag}}`:   "304 true",
	} {
		p.eval(`void fetch(recording, {method: 'HEAD'}).then(r => r.headers.get('ETag')).then(async tag => {
			const r = await fetch(recording, {cache: 'no-store', ...` + request + `})
			window.got = r.status + ' ' + (r.headers.get('ETag') === tag)})`)
		p.await(`window.got === '` + want + `'`)
	}
	// Like a video whose codec the browser lacks, this file has sound, but no picture.
	p.eval(`void Object.assign($('#rows video'), {src: recording}).play()`)
	p.see("#notice", "only the sound of page.mp4")

	for _, name := range []string{"1.png", "2.png", "3.png"} {
		p.attachFile(name, p.screenshot())
	}
	p.say("three views")
	const inOneLine = `new Set($$('#rows .picture').map(e => Math.round(e.getBoundingClientRect().top))).size === 1`
	p.seeStored("three views")
	const message = `$('#rows .picture').closest('article')`
	p.await(message + `.querySelectorAll('.picture').length === 3 && ` + inOneLine)
	p.await(message + `.textContent.includes('three views')`)
	const areWhole = `$$('#rows .picture img').every(e => getComputedStyle(e).objectFit === 'contain')`
	p.await(areWhole)
	first := p.eval(`$('#rows .picture').closest('[data-seq]').dataset.seq`)
	p.say("/react #" + first + " 🎉")
	p.see("article:has(.files .picture) .reactions", "🎉")
	p.eval(loadAxe(t) + ";0")
	checkView(t, p, "media")
	p.click("[data-panel=room]", "")
	p.click("dialog button", "Files")
	p.await(`$$('#search .thumbnail').filter(e => e.naturalWidth).length === 3`)
	checkView(t, p, "files")
	p.click("#search .results button", "1.png")
	p.see("#rows [data-target]", "three views")
	p.click("[data-do=close-search]", "")

	p.resize(390, 844)
	p.click(".files .picture", "")
	p.see("dialog", "Save 1.png")
	p.eval(`$('dialog').close()`)
	p.resize(1280, 800)
	p.click("#input", "")
	p.say("/delete #" + p.eval(message+`.parentElement.dataset.seq`))
	p.see("#rows", "A message from web-listener was deleted.")
	p.await(`!$('#rows .picture')`)

	// Files without a comment are one message too, and pictures that were sent separately form a grid of messages.
	p.attachFile("4.png", p.screenshot())
	p.attachFile("5.png", p.screenshot())
	p.press("Enter", 0)
	p.await(`$$('#rows .files .picture').length === 2 && !$('#outbox > *')`)
	checkView(t, p, "pictures")
	p.say("/delete #" + p.eval(message+`.parentElement.dataset.seq`))
	p.await(`!$('#rows .picture')`)
	for _, name := range []string{"6.png", "7.png"} {
		p.attachFile(name, p.screenshot())
		p.press("Enter", 0)
		p.seeStored(name)
	}
	p.await(`$('.tile') && ` + inOneLine + ` && ` + areWhole)

	p.attachFile("lost.txt", []byte("1"))
	p.attachFile("kept.txt", []byte("2"))
	p.eval(`const {open} = XMLHttpRequest.prototype
		XMLHttpRequest.prototype.open = function (method, url) { open.call(this, method, url.replace(/.*lost.txt/, 'missing')) }; 0`)
	p.say("a caption fails with its files")
	p.see(".failed", "With lost.txt, kept.txt")
	p.click(".failed [data-do=recall]", "")
	p.click("#attachments button", "")
	p.click("#input", "")
	p.press("Enter", 0)
	p.seeStored("a caption fails with its files")
	p.see("#rows .files", "kept.txt")

	const shift = 8
	for _, line := range []string{"9. nine", "ten", "", "  - dash", ""} {
		p.typeText(line)
		p.press("Enter", shift)
	}
	p.await(`$('#input').value === '9. nine\n10. ten\n  - dash\n'`)

	p.do("Page.navigate", params{"url": recordingURL})
	p.await(`location.pathname.startsWith('/files/') && document.querySelector('video, audio')?.readyState > 0`)
}

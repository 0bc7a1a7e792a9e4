package systemtest

import (
	"bytes"
	"fmt"
	"image"
	"image/jpeg"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/resources/testkit/testlevel"
)

// postPhoto posts a JPEG of 1200 by 900 pixels and about a megabyte, as a terminal or a bot would.
func postPhoto(t *testing.T, s *client.Session, room, name string) {
	t.Helper()
	picture := image.NewRGBA(image.Rect(0, 0, 1200, 900))
	for i := range picture.Pix {
		x, y := i/4%1200, i/4/1200
		picture.Pix[i] = byte([]int{y / 5, x / 8, 200 - y/6, 200}[i%4] + rand.IntN(40))
	}
	var photo bytes.Buffer
	if err := jpeg.Encode(&photo, picture, &jpeg.Options{Quality: 100}); err != nil {
		t.Fatal(err)
	}
	message, err := s.Upload(t.Context(), client.Upload{Room: room, Name: name, Content: bytes.NewReader(photo.Bytes())})
	if err == nil {
		_, err = s.PostRecord(message)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// selectOption chooses a value in the dialog's list for a command.
func (p *tab) selectOption(command, value string) {
	p.t.Helper()
	list := fmt.Sprintf(`$('select[data-run="%s"]')`, command)
	p.await(list)
	p.eval(fmt.Sprintf("%s.value = %q; void %[1]s.dispatchEvent(new Event('change', {bubbles: true}))", list, value))
}

// awaitRead waits until the user has read a room up to a message. One that the browser has not drawn yet stays unread.
func (p *tab) awaitRead(user, room string, seq uint64) {
	p.t.Helper()
	p.await(fmt.Sprintf("localStorage['px.marks.%s']?.split(' ').includes('%s:%d')", user, room, seq))
}

// hold delays the page's calls of a method until release, as a slow connection would.
func (p *tab) hold(object, method string) {
	p.t.Helper()
	p.eval(fmt.Sprintf(`{
		const original = %[1]s.%[2]s
		const released = new Promise(resolve => window.release = () => resolve(void (%[1]s.%[2]s = original)))
		%[1]s.%[2]s = function(...args) { return released.then(() => original.apply(this, args)) }
	}; ''`, object, method))
}

func (p *tab) release() { p.eval("void release()") }

func TestLongWebEverydayUseWithoutCommands(t *testing.T) {
	testlevel.Long(t)
	const lobby, room, title = "web-mouse", "web-cafe-launch", "Web Café Launch"
	c := useSharedCluster(t, lobby)
	t.Parallel()
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#"+lobby, "wanda")
	bot := registerUsers(t, c.router, "wilbur")["wilbur"]
	drainEvents(bot)

	// A name in a message opens its user, and a room that does not exist is not created.
	p.awaitRead("wanda", lobby, postAll(t, bot, lobby, "ask @wilbur in #"+room))
	p.click(".reference", "@wilbur")
	p.see("dialog", "direct message")
	p.click("[data-do=close]", "")
	p.click(".reference", "#"+room)
	p.see("#intent", "does not exist")
	p.click("#intent button", "Back to #"+lobby)
	p.seeRooms(lobby)

	// Create it, and leave a draft behind.
	p.click("#input", "")
	p.typeText("unfinished")
	p.click("[data-panel=create]", "")
	p.typeText(title)
	p.click("dialog button", "Create the room "+title)
	p.seeRooms(title + " " + lobby)
	p.see("#rooms .draft", lobby)
	p.click("#rooms a", lobby)
	p.click(".reference", "#"+room)
	p.see("#start", "beginning of #Web Café Launch")

	// Write with the emoji picker, edit with Up, react and copy. Enter and Up are pressed before the page can respond.
	p.typeText("*go*\t")
	p.hold("window", "fetch")
	p.click("#add-emoji", "")
	p.typeText("rocket")
	p.press("Enter", 0)
	p.release()
	p.await(`$('#input').value.endsWith('🚀')`)
	p.hold("WebSocket.prototype", "send")
	p.pressEnterAgain(time.Now().Add(time.Second), false)
	p.press("ArrowUp", 0)
	p.release()
	p.see("#context", "Editing")
	p.say(" now")
	p.see("#rows article", "🚀 now (edited)")
	p.click("#rows .text", "now")
	p.click(".toolbar [data-do=emoji]", "")
	p.typeText("taco")
	p.click(".emoji.all button", "🌮")
	p.see(".reactions", "🌮")
	openMenu := func(selector string) {
		p.click(selector, "")
		p.click(".toolbar [data-panel=message]", "")
	}
	openMenu("#rows article .text")
	p.eval(`void (navigator.clipboard.writeText = async text => window.copied = text)`)
	p.click("[data-do=copy]", "")
	p.await(`window.copied === '*go*\t🚀 now'`)
	p.see("#notice:not(.failure)", "copied")

	// A pin is marked, also after a reload, and listed.
	openMenu("#rows article .text")
	p.click("dialog button", "Pin")
	p.see("#rows .pinned", "Pinned")
	p.reload()
	p.see("#rows .pinned", "Pinned")
	p.click("#header [data-panel=pins]", "")
	p.see(".pin", "now")
	p.click(".pin button", "Unpin")
	p.await(`!$('.pinned') && !$('#header [data-panel=pins]')`)

	// Formatting, a code block that Enter does not send, and an emoji with a skin tone.
	p.press("b", withCtrl)
	p.typeText("see")
	p.press("b", withCtrl)
	p.say("\n```")
	p.typeText("https://example.org/code\n```\nhttps://example.org/plan ")
	p.click("#add-emoji", "")
	p.await(`$('.emoji.all button').textContent === '🌮'`) // the last one used
	p.eval(`$('.categories select').selectedIndex = 3; void $('.categories select').dispatchEvent(new Event('change'))`)
	p.click(".emoji.all button", "👍🏽")
	p.press("Enter", 0)
	p.see("#rows .text:has(b):has(pre)", "👍🏽")

	// A pin's links work, and a deleted message does not count as a pin.
	formatted := p.eval(`$('#rows pre').closest('[data-seq]').dataset.seq`)
	p.say("/pin #" + formatted)
	p.click("#header [data-panel=pins]", "")
	p.see("dialog.anchored .pin a", "example.org/plan")
	p.click("[data-do=close]", "")
	p.say("/delete #" + formatted)
	p.await(`!$('#header [data-panel=pins]')`)

	// An action is written with a button. Its deletion does not read as that of its author.
	p.click("#add-emoji", "")
	p.click("#write-action", "")
	p.say("waves")
	p.see("#rows .action", "wanda waves")
	p.say("/delete #" + p.eval(`$('#rows .action').parentElement.dataset.seq`))
	p.see("#rows .event", "A message from wanda was deleted.")

	// The conversation loads only thumbnails, which end with their files.
	postAll(t, bot, room)
	postPhoto(t, bot, room, "first.jpg")
	postPhoto(t, bot, room, "second.jpg")
	p.await(`$$('.picture img').filter(img => img.naturalHeight === 448).length === 2`)
	p.await(`performance.getEntriesByType('resource').every(e => !e.name.includes('/files/') || e.encodedBodySize < 150e3)`)
	p.click(".picture", "")
	p.await(`$('.full img')?.naturalHeight === 900`)
	p.press("ArrowRight", 0)
	p.see(".caption", "second.jpg")
	p.click("[data-do=close]", "")
	preview := p.eval(`$('.picture img').src`)
	p.say("/delete #" + p.eval(`$('.picture').closest('[data-seq]').dataset.seq`))
	p.await(`$$('.picture').length === 1`)
	if status := p.eval(`fetch("` + preview + `").then(r => r.status)`); status != "404" {
		t.Errorf("the preview of a deleted file has the status %s", status)
	}

	// A photo above the size limit is scaled down.
	p.eval(`void Object.assign(document.createElement('canvas'), {width: 8192, height: 64}).toBlob(png => {
		const dataTransfer = new DataTransfer()
		dataTransfer.items.add(new File([png, new Uint8Array(11 << 20)], 'panorama.png', {type: 'image/png'}))
		document.body.dispatchEvent(new DragEvent('drop', {dataTransfer, bubbles: true}))
	})`)
	p.see("#notice", "smaller copy")
	p.press("Enter", 0)
	p.await(`$('img[alt="panorama.jpg"]')?.naturalWidth === 4096`)

	// A mention in another room plays the sound, and marks the icon until it is read.
	p.eval(`void (OscillatorNode.prototype.start = () => window.sounded = true)`)
	postAll(t, bot, lobby, "@wanda look")
	p.await(`window.sounded && $('[rel=icon]').href.endsWith('/icon-mention.svg')`)
	p.click("#rooms a", lobby)
	p.await(`$('[rel=icon]').href.endsWith('/icon.svg')`)

	// A mention in the folded part of a message is displayed, and Back returns from a link within the room.
	first := postAll(t, bot, lobby, strings.Repeat("a line\n", 30)+"over to @wanda")
	p.see(".folded-mention", "over to @wanda")
	postAll(t, bot, lobby, append(slices.Repeat([]string{"filler"}, 40), fmt.Sprint(p.eval("location.href"), "/", first))...)
	p.click("#rows .linked", lobby)
	p.await(`$('[data-target] .folded') && !$('#newest').hidden`)
	p.eval("history.back()")
	p.await(`!$('[data-target]') && $('#newest').hidden`)

	// The clock follows the locale until the user chooses one.
	for locale, has12Hours := range map[string]bool{"de-DE": false, "en-US": true} {
		p.do("Emulation.setLocaleOverride", params{})
		p.do("Emulation.setLocaleOverride", params{"locale": locale})
		p.reload()
		p.await(fmt.Sprint(`$('#rows time').textContent.endsWith('m') === `, has12Hours))
	}
	p.click("#me", "")
	p.click("[data-panel=settings]", "")
	p.selectOption("/set clock", "12h")
	p.await(`$('#rows time').textContent.endsWith('m')`)
	p.selectOption("/set clock", "24h")
	p.await(`!$('#rows time').textContent.endsWith('m')`)
	p.selectOption("/presence", "hide")
	p.await(`$$('option[selected]').map(option => option.value).join() === 'hide'`)
	p.click("dialog form input", "")
	p.typeText("look")
	p.press("Enter", 0)
	postAll(t, bot, lobby, "have a look")
	p.see(".mention", "have a look")

	// The rarer settings of a room.
	p.click("#rooms a", title)
	p.see("#start", "beginning of #Web Café Launch")
	p.click("[data-panel=room]", "")
	p.see("dialog", "Slow mode")
	p.click("[data-panel=advanced]", "")
	p.selectOption("/retention", "30d yes")
	p.see("#rows .event", "30")
	p.selectOption("/move", "2")
	// The lobby may have a badge, because its last mention was displayed only for a moment.
	p.await(fmt.Sprintf(`$$('#rooms a').map(a => a.dataset.room).join() === '%s,%s'`, lobby, room))
}

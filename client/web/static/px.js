// The page places the HTML that the server sends, and reports what the user does and sees; see protocol.go. Its one
// rule is the outbox: a message stays in localStorage, and is resent under the same ID, until its outcome arrives.
const $ = id => document.getElementById(id)
const conversation = $('conversation'), rows = $('rows'), input = $('input'), dialog = $('panel')
const toolbar = $('toolbar').content.firstElementChild
const touch = matchMedia('(pointer: coarse)')
const load = key => localStorage.getItem('px.' + key) ?? ''
const save = (key, value) => value ? localStorage.setItem('px.' + key, value) : localStorage.removeItem('px.' + key)
export const newID = () => 'w' + [...crypto.getRandomValues(new Uint32Array(3))].map(n => n.toString(36)).join('')
const canNotify = permission => isSecureContext && !touch.matches && window.Notification?.permission === permission
const pageID = newID()

export let page = {} // the last pageState; while a login is in progress, the previous one
let login = load('name') // the name to log in with, and perhaps a code
export let lastSeq = 0 // the newest sequence number of the room

// Connection
let socket, online = false // online: connected and logged in
let deadline, retry, failures = 0, refusal = ''

function connect() {
	clearTimeout(retry)
	socket = new WebSocket(new URL('live', location).href.replace(/^http/, 'ws'))
	socket.onopen = () => send({
		do: 'hello', page: pageID, build: document.documentElement.dataset.build, zone: Intl.DateTimeFormat().resolvedOptions().timeZone,
		text: login, room: roomInURL(), resume: roomInURL() === (page.room ?? reloadedRoom), seq: atEnd ? 0 : visibleSeqs().at(-1), marks: load('marks.' + login), rows: rowRange(),
	})
	socket.onmessage = e => applyFrame(JSON.parse(e.data))
	socket.onclose = disconnect
	deadline = setTimeout(disconnect, 10000)
}

// disconnect gives up on the connection, which a dead network would never close, and schedules the next attempt.
function disconnect() {
	socket.onclose = socket.onmessage = socket.onopen = null
	socket.close(4000)
	clearTimeout(deadline)
	online = false
	for (const id of [...commands]) applyOutcome(id, 'The connection was lost. The command may not have run.')
	if (++failures > 1 && !page.user) showLogin(refusal || 'Cannot reach the server. Trying again…')
	showStatus()
	retry = setTimeout(connect, Math.min(100 * 2 ** failures, 5000) * (1 + Math.random()) / 2)
}

// send sends an action. The server responds to all but two, so silence means that the connection is dead.
function send(action) {
	if (socket.readyState !== WebSocket.OPEN) return
	socket.send(JSON.stringify(action))
	if (action.do !== 'view' && action.do !== 'input') deadline ??= setTimeout(disconnect, 8000)
}

const checkConnection = () => socket.onclose ? send({do: 'ping'}) : connect()

function applyFrame(frame) {
	deadline = clearTimeout(deadline)
	if (frame.reload) return location.reload()
	if (frame.signedOut) return signOut()
	if (refusal = frame.refused ?? '') return page.user || showLogin(refusal)
	failures = 0
	noteScroll() // the user may have scrolled since the last scroll event
	const anchors = visibleRows().map(row => [row.id, row.getBoundingClientRect().bottom])
	if (frame.page) applyPage(frame.page)
	if (frame.notice) page.user ? showNotice(frame.notice) : showLogin(frame.notice)
	if (!online) return
	lastSeq = frame.last ?? lastSeq
	if (frame.marks) save('marks.' + page.user, frame.marks)
	if (frame.panel) showPanel(frame.panel.name, frame.panel.text)
	for (const [id, html] of Object.entries(frame.parts ?? {})) replaceContent($(id), html)
	if (frame.reset) rows.replaceChildren(), rowsAreCurrent = true
	for (const id of frame.gone ?? []) $(id)?.remove()
	for (const row of frame.rows ?? []) placeRow(...row, !frame.reset)
	for (const [id, failure] of Object.entries(frame.outcomes ?? {})) applyOutcome(id, failure)
	if (frame.blur) closePanel(), input.blur()
	if (frame.edit) setContext({edit: frame.edit.seq}, 'Editing your message', frame.edit.text)
	if (frame.completions?.text === beforeCursor()) showCompletions(frame.completions)
	if (frame.alert && canNotify('granted')) new Notification(frame.alert[0], {body: frame.alert[1], tag: frame.alert.join()}).onclick = () => focus()
	showOutbox()
	restoreScroll(anchors, frame.scroll)
	if ('query' in frame) listedQuery = frame.query, chooseFirst()
}

function applyPage(next) {
	$('login-button').disabled = next.busy
	if (next.busy) return online = false, showStatus()
	const previous = page, wasOnline = online
	page = next
	online = !!page.user
	document.title = page.title
	if (!online) {
		// Logging in again automatically would register a name that the user has just given up.
		if (previous.user || page.error && login === load('name')) save('name')
		if (previous.user || page.error) login = ''
		if (page.taken) actions.code()
		$('login-help').hidden = !page.taken
		for (const id of ['rows', 'rooms', 'header', 'outbox', 'panel-body']) $(id).replaceChildren()
		closePanel()
		return showLogin(page.error)
	}
	$('login').hidden = true
	$('chat').hidden = false
	showUser($('me'))
	input.placeholder = 'Message ' + page.label
	$('start').textContent = page.older ? 'Loading…' : `This is the beginning of ${page.label}.`
	$('missed').hidden = !page.missed
	$('back').classList.toggle('unread', page.title.startsWith('('))
	if (page.room !== previous.room) roomOpened(), $('composer').dispatchEvent(new Event('room'))
	if (wasOnline) return
	save('name', login = page.user)
	$('code').value = lastReport = ''
	rowsAreCurrent = false
	closePanel()
	for (const m of outbox()) if (!m.failure) m.command ? applyOutcome(m.id, 'The command may not have run.') : send(m)
}

function showLogin(error) {
	const wasHidden = $('login').hidden
	$('login').hidden = false
	$('chat').hidden = true
	$('login-error').textContent = error
	if (wasHidden || error && page.error) $(page.taken ? 'code' : 'name').focus()
}

async function signOut() {
	socket.onclose = socket.onmessage = null
	await fetch('signout', {method: 'POST'})
	localStorage.clear() // other tabs notice this, and reload
	location.replace('.')
}

function roomOpened() {
	history.replaceState(null, '', '#' + page.room)
	rows.replaceChildren()
	rowsAreCurrent = false
	announced = 0
	showNotice('')
	showRoomList(false)
	actions.cancel()
	if (!touch.matches) input.focus()
}

// replaceContent replaces an element's content, and keeps the keyboard focus on the equivalent control.
function replaceContent(element, html) {
	const controls = () => [...element.querySelectorAll('a, button, input, select')]
	const focused = controls().indexOf(document.activeElement), typed = document.activeElement.value
	element.innerHTML = html
	const control = controls()[focused]
	if (control?.matches('input')) control.value = typed
	control?.focus()
}

function showUser(element) {
	Object.assign(element.querySelector('.avatar'), {textContent: page.user[0], className: 'avatar h' + page.hue})
	element.querySelector('b').textContent = page.user
}

function showStatus() {
	const waiting = outbox().filter(m => !m.failure).length
	const text = online ? page.status : `${refusal || 'Offline. Reconnecting…'} ${waiting ? waiting + ' waiting to be sent.' : ''}`
	if ($('status').textContent !== text) Object.assign($('status'), {textContent: text, className: online ? '' : 'offline'})
}

let noticeTimer
export function showNotice(text) {
	$('notice').textContent = text
	clearTimeout(noticeTimer)
	noticeTimer = setTimeout(() => $('notice').textContent = '', 10000)
}

// Outbox. Each entry is a "send" action, stored under px.out.ID. Later versions must be able to read these entries.
const commands = new Set() // IDs of this page's commands that have no outcome yet
const outboxEntry = id => JSON.parse(load('out.' + id) || 'null')
const outbox = () => Object.keys(localStorage).filter(key => key.startsWith('px.out.')).map(key => outboxEntry(key.slice(7)))
	.filter(m => m && m.user === page.user).sort((a, b) => a.at - b.at)

// post stores a line and sends it. A command is sent only once, because a second /react would undo the first.
export function post(m) {
	save('out.' + m.id, JSON.stringify(m))
	if (m.command) commands.add(m.id)
	if (online) send(m)
	else if (m.command) applyOutcome(m.id, 'Not run: there is no connection.')
	showOutbox()
}

// run runs the command of a button.
function run(text) {
	if (!online) return showNotice('You are offline. Try again after px reconnects.')
	const id = newID()
	commands.add(id)
	send({do: 'send', id, room: page.room, text, seen: lastSeq})
}

function submit() {
	const typed = input.value.trimEnd(), text = context.edit ? `/edit #${context.edit} ${typed}` : typed
	if (!context.edit && !/^\/(?!\/|me )/.test(typed)) $('composer').dispatchEvent(new Event('sending')) // see files.js
	if (!typed) return
	if (new Blob([JSON.stringify(text)]).size > 1e6) return showNotice('Not sent: the message is too long.') // the server would disconnect
	const at = Math.max(Date.now(), ...outbox().map(m => m.at + 1)), command = /^\/(?!\/|me )/.test(text)
	try {
		post({do: 'send', id: newID(), at, user: page.user, room: page.room, text, seen: lastSeq, reply: context.reply, command})
	} catch {
		return showNotice('Not sent: the browser has no space to keep the message.')
	}
	if (!context.edit) save(draftKey())
	if (!command) actions.end()
	actions.cancel()
}

function applyOutcome(id, failure) {
	const m = outboxEntry(id), isCommand = commands.delete(id)
	// A rejected command returns to the input for correction, unless the user is already typing something else.
	const returns = failure && m && isCommand && online && m.room === page.room && !input.value
	if (returns) input.value = m.text, input.oninput()
	if (failure && isCommand && (returns || !m)) showNotice(failure)
	if (m) save('out.' + id, failure && !returns && JSON.stringify({...m, failure}))
}

// showOutbox shows the room's unsent messages, and the failed ones of rooms that the user is no longer in.
function showOutbox() {
	const isListed = room => [...$('rooms').querySelectorAll('a')].some(a => a.hash === '#' + room)
	const entries = outbox().filter(m => m.failure ? m.room === page.room || !isListed(m.room) : m.room === page.room && !m.command)
	for (const row of [...$('outbox').children]) if (!entries.some(m => m.id === row.id)) row.remove()
	for (const m of entries) {
		const row = $(m.id) ?? $('outbox').appendChild($('unsent').content.firstElementChild.cloneNode(true))
		const above = row.previousElementSibling ?? rows.lastElementChild?.querySelector('article')
		if (!row.id) row.querySelector('.text span').textContent = m.text, showUser(row)
		Object.assign(row, {id: m.id}).dataset.user = m.user
		row.classList.toggle('continued', above?.dataset.user === m.user)
		row.classList.toggle('failed', !!m.failure)
		row.querySelector('.error span').textContent = m.failure ?? ''
	}
	showStatus()
}

// Composer
let context = {} // {reply: {user, seq}}, {edit: seq} or neither
let completions = {list: []}, chosen = 0
const draftKey = () => `draft.${page.user}.${page.room}`
const beforeCursor = () => input.value.slice(0, input.selectionStart).slice(-200)
const hideCompletions = () => showCompletions({})
const resizeInput = () => input.rows = input.value.split('\n').length // for browsers without field-sizing

function setContext(next, description, text) {
	context = next
	$('context').hidden = !description
	$('context').firstChild.textContent = description
	hideCompletions()
	input.value = text ?? load(draftKey())
	resizeInput()
	if (description) closePanel(), toolbar.remove(), input.focus()
}

function showCompletions(next, index = 0) {
	completions = {...next, list: next.list ?? []}
	chosen = (index + completions.list.length) % completions.list.length
	$('completions').hidden = !completions.list.length
	$('completions').replaceChildren(...completions.list.map((text, i) => Object.assign(document.createElement('div'), {
		id: 'completion-' + i, role: 'option', ariaSelected: i === chosen, textContent: text, onclick: () => complete(i),
	})))
	if (completions.list.length) input.setAttribute('aria-activedescendant', 'completion-' + chosen)
	else input.removeAttribute('aria-activedescendant')
}

function complete(index) {
	input.setRangeText(completions.list[index], input.selectionStart - completions.word.length, input.selectionStart, 'end')
	input.oninput()
}

input.oninput = () => {
	resizeInput()
	if (/(^\/[\w-]*|(^|\s)([@#][\w-]*|:[\w+-]{2,}))$/.test(beforeCursor())) send({do: 'complete', text: beforeCursor()})
	else hideCompletions()
	if (!context.edit) save(draftKey(), input.value)
}
input.onblur = hideCompletions
input.onkeydown = e => {
	if (e.isComposing || e.keyCode === 229 || e.altKey) return // 229: an input method is composing a word
	const listed = completions.list.length, step = {ArrowUp: -1, ArrowDown: 1}[e.key]
	const current = listed && completions.text === beforeCursor()
	const unfinished = current && !completions.list.some(word => word.trim() === completions.word)
	if (listed && step) showCompletions(completions, chosen + step)
	else if (current && e.key === 'Tab' && !e.shiftKey || unfinished && e.key === 'Enter') complete(chosen)
	else if (e.key === 'Escape') listed ? hideCompletions() : $('context').hidden ? actions.end() : actions.cancel()
	else if (e.key === 'Enter' && !e.shiftKey && (!touch.matches || e.ctrlKey || e.metaKey)) submit()
	else if (e.key === 'ArrowUp' && !input.value) visibleRows().map(row => row.querySelector('article')).findLast(Boolean)?.focus()
	else if (/^Page/.test(e.key)) conversation.scrollBy(0, conversation.clientHeight * (e.key === 'PageUp' ? -0.9 : 0.9))
	else return
	e.preventDefault()
}
$('send').onpointerdown = $('completions').onpointerdown = e => e.preventDefault() // keeps a phone's keyboard open

// Rows and scrolling
let atEnd = true // the page follows new messages
let rowsAreCurrent = false // the rows come from the current connection
let scrollNumber = 0, scrollTop = 0, lastReport = '', reportTimer, announced = 0
const messageOf = seq => rows.querySelector(`:scope > [data-seq="${seq}"] article`)
const textOf = message => message.querySelector('.text').textContent
const seqsOf = list => [...list].map(row => +row.dataset.seq).filter(Boolean), visibleSeqs = () => seqsOf(visibleRows())
const rowRange = (seqs = seqsOf(rows.children)) => ({from: seqs[0], to: seqs.at(-1)})

function visibleRows() {
	const {top, bottom} = conversation.getBoundingClientRect()
	return [...rows.children].filter(row => row.getBoundingClientRect().bottom > top && row.getBoundingClientRect().top < bottom)
}

function placeRow(id, aboveID, html, announce) {
	const old = $(id), hadFocus = old?.contains(document.activeElement), hadToolbar = old?.contains(toolbar)
	old?.remove()
	if (aboveID) $(aboveID).insertAdjacentHTML('afterend', html)
	else rows.insertAdjacentHTML('afterbegin', html)
	const {seq = 0, sent} = $(id).dataset, message = $(id).querySelector('article')
	if (hadToolbar) message?.append(toolbar)
	if (hadFocus) (message ?? input).focus({preventScroll: true})
	if (sent) save('out.' + sent) // the room has the message
	if (announce && atEnd && message && !sent && seq > announced) $('announcer').textContent = `${message.dataset.user}: ${textOf(message)}`
	announced = Math.max(announced, seq)
}

// restoreScroll keeps the rows of anchors where they were on the screen, or applies the server's scroll request.
function restoreScroll(anchors = [], request) {
	const [id, bottom] = anchors.find(([id]) => $(id)) ?? []
	const target = request?.seq && ([...rows.children].find(row => row.dataset.seq >= request.seq) ?? rows.lastElementChild)
	if (request) scrollNumber = request.number, atEnd = !target
	if (target && request.to === 'show') {
		target.scrollIntoView({block: 'center'})
		target.querySelector('article')?.focus({preventScroll: true})
	} else if (atEnd) conversation.scrollTop = conversation.scrollHeight
	else if (id) conversation.scrollTop += $(id).getBoundingClientRect().bottom - bottom
	else if (target) target.scrollIntoView({block: 'end'})
	const divider = request?.to === 'opened' && rows.querySelector('.new')
	if (divider && divider.getBoundingClientRect().top < conversation.getBoundingClientRect().top) divider.scrollIntoView()
	if (request) updateAtEnd()
	scrollTop = conversation.scrollTop
	reportView()
}

const updateAtEnd = () => conversation.offsetHeight && (atEnd = !page.newer && conversation.scrollHeight - conversation.scrollTop - conversation.clientHeight < 8)

// reportView tells the server what is on the screen. Nothing else counts as read.
function reportView() {
	$('newest').hidden = atEnd
	const focused = !document.hidden && document.hasFocus() && conversation.offsetHeight > 0 && !dialog.open
	const view = {do: 'view', room: page.room, visible: visibleSeqs(), focused, atEnd, scroll: scrollNumber}
	const report = JSON.stringify([view, rows.firstElementChild?.id])
	if (!online || !rowsAreCurrent || report === lastReport) return
	lastReport = report
	send(view)
}

const noteScroll = () => { if (conversation.scrollTop !== scrollTop) scrollTop = conversation.scrollTop, updateAtEnd() } // ignores restoreScroll
conversation.onscroll = () => {
	noteScroll()
	reportTimer ??= setTimeout(() => { reportTimer = null; reportView() }, 50)
}
new ResizeObserver(() => restoreScroll()).observe(conversation)
for (const type of ['pointerover', 'focusin']) rows.addEventListener(type, e => {
	const message = e.target.closest('article')
	if (message && e.pointerType !== 'touch' && !message.contains(toolbar)) message.append(toolbar)
})
rows.onkeydown = e => {
	const message = e.target.closest('article'), all = [...rows.querySelectorAll('article')]
	if (!message || e.ctrlKey || e.metaKey || e.altKey) return
	const step = {ArrowUp: -1, ArrowDown: 1}[e.key], data = {seq: +message.parentElement.dataset.seq}
	const action = {r: 'reply', e: 'edit', Delete: 'delete', Backspace: 'delete'}[e.key]
	if (step) (all[Math.max(0, all.indexOf(message) + step)] ?? input).focus()
	else if (action) perform(action, data)
	else if (e.target === message && (e.key === 'Enter' || e.key === '+')) openPanel('message', data)
	else return
	e.preventDefault()
}

// Dialogs and navigation
const panelInfo = name => $('panels').content.querySelector(`[data-name="${name}"]`)
const roomInURL = () => location.hash.includes('=') ? '' : location.hash.slice(1)
const reloadedRoom = performance.getEntriesByType('navigation')[0]?.type === 'reload' ? roomInURL() : null
let listedQuery, enterPressed = false // Enter in the search field waits until the list matches the query

function showPanel(name, text = '') {
	const {textContent: title, dataset: {placeholder}} = panelInfo(name)
	if (dialog.dataset.name !== name) $('panel-body').replaceChildren(), listedQuery = null
	dialog.dataset.name = name
	dialog.classList.toggle('can-notify', canNotify('default'))
	$('panel-title').textContent = title
	Object.assign($('query'), {hidden: !placeholder, placeholder, value: text})
	if (!dialog.open) dialog.showModal()
	dialog.querySelector(placeholder ? '#query' : 'button').focus()
}

function openPanel(name, {text, seq} = {}) {
	if (!online) return showNotice('You are offline. Try again after px reconnects.')
	if (dialog.open && panelInfo(name).textContent === $('panel-title').textContent) text ??= $('query').value
	showPanel(name, text)
	send({do: 'panel', panel: name, text, seq})
	reportView()
}

function closePanel() {
	if (!dialog.dataset.name) return
	dialog.dataset.name = ''
	dialog.close()
	send({do: 'panel'})
	reportView()
}

function showRoomList(shown) {
	$('chat').classList.toggle('listing', shown)
	restoreScroll()
}

function chooseFirst() {
	if (!enterPressed || listedQuery !== $('query').value) return
	enterPressed = false
	if (dialog.open) dialog.querySelector('.list > :is(a, button)')?.click()
}

dialog.oncancel = dialog.onclose = e => { if (e.type === 'cancel' || !dialog.open) closePanel() } // close can fire after the next command
dialog.onkeydown = e => {
	const items = [...dialog.querySelectorAll('#query:not([hidden]), .list > :is(a, button)')].filter(item => item.offsetHeight)
	const step = {ArrowUp: -1, ArrowDown: 1}[e.key]
	if (e.isComposing || e.target.matches('select, .help')) return
	if (step) items.at((Math.max(items.indexOf(e.target), step > 0 ? -1 : 0) + step) % items.length)?.focus()
	else if (e.key === 'Enter' && e.target === $('query')) enterPressed = true, chooseFirst()
	else return
	e.preventDefault()
}
$('query').oninput = () => send({do: 'panel', panel: dialog.dataset.name, text: $('query').value})

// actions are those that need more than sending their name to the server.
const actions = {
	code() { $('code-field').hidden = false; $('has-code').hidden = true; $('code').focus() },
	list() { history.pushState('list', ''); showRoomList(true) },
	close: closePanel,
	cancel() { setContext({}, '') },
	end() { if (!atEnd) { atEnd = true; send({do: 'end'}) } restoreScroll() },
	jump({room = page.room, seq}) { closePanel(); showRoomList(false); send({do: 'jump', room, seq}) },
	react({seq, text}) { run(`/react #${seq} ${text}`); if (touch.matches) document.activeElement.blur() },
	delete({seq}) { if (confirm('Delete this message for everyone?')) { closePanel(); run('/delete #' + seq) } },
	reply({seq}, {dataset: {user}} = messageOf(seq)) { setContext({reply: {user, seq}}, `Replying to ${user}: ${textOf(messageOf(seq))}`) },
	retry({id}) { post({...outboxEntry(id), failure: ''}) },
	discard({id}) { save('out.' + id); showOutbox() },
	notify() { Notification.requestPermission(); closePanel() },
	'read-all'() { closePanel(); send({do: 'read-all'}) },
}
const perform = (name, data) => actions[name] ? actions[name](data) : send({...data, do: name})

document.onclick = e => {
	const button = e.target.closest('button[data-do], button[data-run], button[data-panel]'), link = e.target.closest('.list a')
	if (e.target === dialog || link) closePanel()
	if (link?.hash === '#' + page.room) showRoomList(false)
	if (!button || button.dataset.confirm && !confirm(button.dataset.confirm)) return
	const {text, room} = button.dataset
	const data = {text, room, seq: +(button.closest('[data-seq]')?.dataset.seq ?? 0), id: button.closest('article')?.id}
	if (button.dataset.panel) return openPanel(button.dataset.panel, data)
	if (button.dataset.do) return perform(button.dataset.do, data)
	closePanel()
	showRoomList(false)
	run(button.dataset.run)
}
document.onchange = e => e.target.dataset.run && run(`${e.target.dataset.run} ${e.target.value}`)
document.onsubmit = e => {
	e.preventDefault()
	if (e.target === $('composer')) return submit()
	if (e.target === $('login-form')) return send({do: 'login', text: login = `${$('name').value} ${$('code').value}`.trim(), room: roomInURL()})
	closePanel()
	run(`${e.target.dataset.run} ${e.target.elements[0].value}`)
}
document.onkeydown = e => {
	if (!page.user || e.defaultPrevented) return
	const modifier = e.ctrlKey || e.metaKey, step = {ArrowUp: -1, ArrowDown: 1}[e.key]
	if (modifier && e.key === 'k') openPanel('rooms')
	else if (modifier && e.shiftKey && e.key.toLowerCase() === 'f') openPanel('search')
	else if (dialog.open) return
	else if (e.altKey && step) {
		const links = [...$('rooms').querySelectorAll(e.shiftKey ? '.unread, [aria-current]' : 'a')]
		links.at((links.findIndex(a => a.ariaCurrent) + step) % links.length).click()
	} else return void ((e.key === 'Escape' || /^\S$/.test(e.key) && !modifier) && input.focus()) // typing goes to the input
	e.preventDefault()
}

let inputAt = 0
const reportInput = () => { if (Date.now() - inputAt > 500) inputAt = Date.now(), send({do: 'input'}) }
for (const type of ['keydown', 'pointerdown', 'wheel']) addEventListener(type, reportInput, {capture: true, passive: true})
onhashchange = () => location.hash.includes('=') ? location.reload() : roomInURL() !== page.room && roomInURL() && send({do: 'open', room: roomInURL()})
onpopstate = e => (e.state === 'list' || roomInURL() === page.room) && showRoomList(e.state === 'list')
onfocus = onblur = reportView
ononline = checkConnection
onstorage = e => e.key === null ? location.replace('.') : page.user && (showOutbox(), restoreScroll())
document.onvisibilitychange = () => { reportView(); if (!document.hidden) checkConnection() }
setInterval(() => send({do: 'ping'}), 25000)

// A link only fills in the form, so following one cannot sign a user in to someone else's account.
const [, linkedName, linkedCode] = location.hash.match(/^#(?:link=([\w-]+)\.|invite=)([\w-]+)$/) ?? []
$('name').value = linkedName ?? login
if (linkedCode) {
	history.replaceState(null, '', location.pathname)
	login = ''
	$('code').value = linkedCode
	$('login-intro').textContent = linkedName ? `Continue to sign in as ${linkedName} on this device.` : 'You are invited. Choose a name to start chatting.'
	actions.code()
}
connect()

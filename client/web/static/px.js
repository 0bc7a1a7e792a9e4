// The page places the HTML that the server sends, and reports what the user does and sees; see protocol.go. This module
// starts it, and hands each part of a frame to its owner. Read state.js, place.js and outbox.js next.
/** @import {Frame, PageState} from '../protocol.js' */
import './repeated_click.js' // The listeners of these two must be the first.
import './repeated_enter.js'
import './keyboard.js'
import './panel_keys.js'
import {discardAttachments} from './attachments.js'
import {refreshCompletions, showCompletions} from './completions.js'
import {checkConnection, close, connect, listen, send, setAnswered} from './connection.js'
import {abandon, arrive, catchUp, enterFirstPlace, failUnasked, follow, resolve} from './destination.js'
import {$, dialog, find, parse, updateChildren} from './dom.js'
import {hasDraft} from './drafts.js'
import {applyTab, requestTab} from './early_tabs.js'
import {entries, entryOf, isSuperseded} from './entries.js'
import {offerCorrection} from './failed_entries.js'
import {applyDescription, describe} from './intent.js'
import {watchCards} from './late_cards.js'
import {choose, linkInURL} from './navigation.js'
import {notify, notLoaded, showIcon, showNotice} from './notices.js'
import {callRoll, resumeOutbox} from './other_tabs.js'
import {ask, awaited, discard, resend, run, settle, showOutbox, takeRunning, transmitWaiting, withholdAfter} from './outbox.js'
import {applyPanel, closePanel, openPanel, restorePanel, showListed, showMessageMenu, showPanel} from './panels.js'
import {changePlace, showRoom} from './place.js'
import {openStartedCall} from './posted.js'
import {hideReactions, showReactions} from './reactions.js'
import {applyRoomList, clearRoomList, showIndicators} from './room_list.js'
import {applyRows, forgetRows, rowSums} from './rows.js'
import {position, reportView, restoreScroll, setRowsAreCurrent, takeAnchors} from './scroll.js'
import {closeSearch, showCount} from './search.js'
import * as signIn from './signin.js'
import {isPlaceholder, pageID, serverHasRoom, state} from './state.js'
import {hasStorage, load, trySave} from './storage.js'
import {applyThread} from './thread.js'
import {resumeKeys} from './type_ahead.js'
import {showUser} from './unsent_rows.js'

const wasReloaded = performance.getEntriesByType('navigation').some(e => e instanceof PerformanceNavigationTiming && e.type === 'reload')
/** The user has signed in to get a code for a terminal. */
let wantsDeviceCode = location.hash === '#device=new'
/** The display name from the sign-up form is being saved, which needs no confirmation. */
let isSavingName = false

function hello() {
	const text = signIn.loginText()
	return {
		do: 'hello',
		page: pageID,
		build: document.documentElement.dataset.build,
		zone: Intl.DateTimeFormat().resolvedOptions().timeZone,
		hour12: Intl.DateTimeFormat(undefined, {hour: 'numeric'}).resolvedOptions().hour12,
		text,
		isNew: signIn.isEntered(),
		marks: load('marks.' + text),
		lastRoom: load('room.' + text),
		room: state.room ? state.origin.room : linkInURL().room,
		resume: state.room ? serverHasRoom() : wasReloaded,
		choice: state.choice,
		panel: dialog.dataset.name,
		sums: rowSums(),
		canWait: document.hidden && !hasUnsentText(),
		...position(),
	}
}

const hasUnsentText = () => entries().length > 0 || hasDraft(state.room)

/** @param {Frame} frame */
function handleFrame(frame) {
	state.inFrame = true
	try {
		applyFrame(frame)
	} finally {
		state.inFrame = false
	}
	transmitWaiting()
	requestTab()
	describe()
	resumeKeys()
}

/** @param {Frame} frame */
function applyFrame(frame) {
	if (frame.reload) return location.reload()
	if (frame.crashed) return failUnconfirmed()
	if (frame.noCookie) return handleNoCookie()
	state.refusal = frame.refused ?? ''
	if (state.refusal) return
	if (frame.answered) setAnswered(frame.answered)
	const anchors = takeAnchors()
	const hideLateCards = watchCards()
	hideReactions()
	const wasOnline = state.online
	const roomBefore = state.page.room
	const wasOpen = wasOnline && serverHasRoom()
	if (frame.page) applyPage(frame.page)
	else if (frame.title) applyPage({...state.page, title: frame.title})
	if (frame.notice && !state.page.user && !state.page.error) signIn.showForm(frame.notice)
	if (!state.online) return

	if (!state.room && (state.page.room || (state.page.noRooms && linkInURL().room))) enterFirstPlace()
	for (const [id, link] of Object.entries(frame.opened ?? {})) resolve(id, link)
	follow(frame, wasOpen)
	if (serverHasRoom()) arrive(frame)
	if (!wasOnline) resume()
	if (!wasOnline || frame.opened) refreshCompletions()
	if (frame.notice && frame.notice !== state.failure && (frame.failed || !isSavingName)) showNotice(frame.notice, !!frame.failed)
	if (frame.notice) isSavingName = false
	if (state.page.room !== roomBefore) trySave('room.' + state.page.user, state.page.room ?? '')
	if (frame.marks) trySave('marks.' + state.page.user, frame.marks)
	const {device} = frame
	if (device) import('./device.js').then(module => module.updateDevice(device), () => {}) // The chat works without it.
	if (frame.panel) showPanel(frame.panel.name, frame.panel)
	if (frame.rooms) applyRoomList(frame.rooms)
	for (const [id, html] of Object.entries(frame.parts ?? {})) {
		if (id === 'thread-rows') applyThread(html)
		else if (id === 'panel-body') applyPanel(html, frame.panelAsk)
		else if (id !== 'header' || serverHasRoom()) updateChildren($(id), parse(html))
	}
	if (serverHasRoom()) {
		if (frame.last !== undefined) state.lastSeqs.set(state.room, frame.last)
		$('missed').hidden = !state.page.missed
		$('typing').textContent = state.page.typing ?? ''
		applyRows(frame)
	}
	for (const [id, failure] of Object.entries(frame.outcomes ?? {})) applyOutcome(id, failure)
	for (const [id, question] of Object.entries(frame.questions ?? {})) {
		const entry = entryOf(id)
		awaited.get(id)?.('') // The form's dialog would cover the question.
		if (entry && !ask(entry, question)) failUnasked(entry)
	}
	if (frame.description) applyDescription(frame.description)
	if (frame.completions) showCompletions(frame.completions)
	if (frame.tab) applyTab(frame.tab)
	if (frame.alert) notify(frame.alert, alert => choose(alert, alert.seq))
	showRoom()
	showOutbox()
	showReactions()
	hideLateCards()
	restoreScroll(anchors, serverHasRoom() ? frame.scroll : undefined)
	if (frame.page || frame.rows) showMessageMenu()
	if (frame.answered) showListed()
	openStartedCall()
}

/** @param {PageState} page */
function applyPage(page) {
	signIn.setBusy(page.busy)
	if (page.busy) return goOffline()
	const wasSignedIn = !!state.page.user
	const wasOnline = state.online
	if (page.user !== state.page.user) discardAttachments()
	if (page.external !== state.page.external) closeSearch() // Its results may be from rooms that the user has lost.
	document.body.classList.toggle('external', !!page.external)
	state.page = page
	state.online = !!page.user
	document.title = page.title
	showIcon(page.title.startsWith('(@'))
	$('renew').hidden = !page.renew
	find($('renew'), 'span', HTMLElement).textContent = page.renew ?? ''
	$('setup').hidden = !page.setup
	if (page.setup) import('./first_run.js').then(firstRun => firstRun.show(), () => showNotice(notLoaded))
	if (page.user) $('team').textContent = page.team ?? 'Positivity Exchange'
	if (!state.online) {
		clearChat()
		if (wasSignedIn && signIn.hasOldURLs) move(true) // Another tab may have taken the sign-in along.
		return signIn.handleNotSignedIn(page, wasSignedIn)
	}
	if (!wasOnline) {
		state.connections++
		setRowsAreCurrent(false)
		signIn.handleSignedIn(page.user)
		navigator.serviceWorker?.register('worker.js').catch(() => {}) // Private windows allow no worker.
	}
	showUser($('me'))
	showIndicators(page)
	showCount()
	$('back').classList.toggle('unread', page.title.startsWith('(') && !page.activity)
}

/** clearChat removes the conversation from a page that is not signed in. */
function clearChat() {
	closeSearch()
	changePlace({room: '', label: ''}, {followsServer: true})
	state.page = {...state.page, user: ''}
	forgetRows()
	discardAttachments()
	showNotice('')
	clearRoomList()
	for (const id of ['rows', 'header', 'outbox', 'thread-outbox', 'panel-body']) $(id).replaceChildren()
	closePanel()
}

function handleNoCookie() {
	state.online = false
	clearChat()
	signIn.handleNoCookie()
}

/** failUnconfirmed keeps the page from resending a line that may crash each new session. */
function failUnconfirmed() {
	const sent = entries().filter(entry => !entry.isNew && !entry.failure)
	for (const {id} of sent) applyOutcome(id, 'Not confirmed, because of a bug in px.')
	showOutbox()
}

/** resume continues on a new connection what the user has begun. */
function resume() {
	catchUp()
	restorePanel()
	if (wantsDeviceCode) openPanel('link', {text: 'terminal'})
	wantsDeviceCode = false
	if (signIn.pendingInvitation()) send({do: 'accept', id: 'invitation', text: signIn.pendingInvitation()})
	const name = signIn.takeDisplayName()
	isSavingName = !!name
	if (name) run('/profile name ' + name)
	resumeOutbox(due => {
		for (const id of resend(due)) applyOutcome(id, 'Not confirmed: the command may not have run.')
		transmitWaiting()
		showOutbox()
	})
}

/**
 * @param {string} id
 * @param {string} failure is empty for a success
 */
function applyOutcome(id, failure) {
	if (id === 'invitation') return signIn.forgetInvitation()
	const entry = entryOf(id)
	if (entry && isSuperseded(entry)) return settle(id, '')
	if (failure && entry) withholdAfter(entry)
	if (failure && entry?.opens && !entry.opened) return abandon(id, failure)
	if (failure && entry && !entry.opened && !awaited.has(id) && offerCorrection({...entry, failure})) discard(id)
	settle(id, failure)
}

function goOffline() {
	state.online = false
	$('typing').replaceChildren()
	for (const id of takeRunning()) applyOutcome(id, 'Not confirmed: the connection was lost, and the command may not have run.')
	if (state.page.user) showOutbox()
	reportView()
}

/**
 * @param {number} failures
 * @param {boolean} isBlocked
 */
function handleLoss(failures, isBlocked) {
	goOffline()
	resumeKeys()
	if (state.page.user || failures < 2 && !state.refusal) return
	const reason = isBlocked
		? 'The server is running, but a proxy or firewall blocks the chat connection (WebSocket). Trying again…'
		: 'Cannot reach the server. Trying again…'
	signIn.showForm(state.refusal || reason)
	signIn.setBusy(false)
}

function wake() {
	if (!document.hidden && signIn.mayConnect()) checkConnection()
}

/** @param {StorageEvent} e from another tab */
function handleStorage(e) {
	if (e.key === null) { // It has signed out.
		close()
		location.replace('.')
	} else if (e.key === 'px.name' && e.newValue && e.newValue !== state.page.user) {
		location.reload()
	} else if (state.page.user && e.key.startsWith('px.out.')) {
		if (state.online && isPlaceholder(state.room)) catchUp()
		transmitWaiting()
		callRoll()
		showOutbox()
		showReactions()
		restoreScroll()
	}
}

$('use-passkey').addEventListener('click', () => {
	import('./passkeys.js').then(module => module.signInWithPasskey(), () => signIn.showForm(notLoaded))
})

const move = (onlyLeave = false) => import('./move.js').then(module => module.move(onlyLeave)).catch(() => false)

function start() {
	listen({hello, frame: handleFrame, lost: handleLoss})
	addEventListener('online', wake)
	addEventListener('storage', handleStorage)
	document.addEventListener('visibilitychange', wake)
	signIn.startForm()
	if (signIn.returnsFromSSO) import('./sso.js').then(sso => sso.finishSignOn(), () => signIn.showForm(notLoaded))
	else if (signIn.mayConnect()) connect()
}

if (!hasStorage()) signIn.showNeedsCookies()
else if (!signIn.hasOldURLs || signIn.returnsFromSSO) start()
else move().then(isLeaving => isLeaving || start())

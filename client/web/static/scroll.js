// The reading position: keeping it while rows and the window change, and reporting what is on the screen.
/** @import {ScrollRequest} from '../protocol.js' */
import {defer, flush, isDeferring, send} from './connection.js'
import {$, dialog, findAll} from './dom.js'
import {canNotify, setReading} from './notices.js'
import {serverHasRoom, state} from './state.js'

/** @typedef {[id: string, bottom: number][]} Anchors rows, and where they are on the screen */
/** @typedef {{id: string, hidden: number}} Place the row at the lower edge of the screen, and how much of it is below that edge */

const conversation = $('conversation')
const rows = $('rows')
const thread = $('thread-scroller')
/** How many pixels of a line of text must be in view for it to be legible. */
const legibleHeight = 14
/** While the page only follows new messages, its reports are this many milliseconds apart. */
const reportInterval = 3000

/** The page follows new messages. */
let atEnd = true
/** The rows come from the current connection. */
let rowsAreCurrent = false
/** @type {Place} unlike pixels, it survives a resize */
let place = {id: '', hidden: 0}
/** The scroll position and the layout that place was noted in. */
let noted = {top: 0, layout: ''}
/** @type {HTMLElement | null | undefined} see markTarget */
let marked
/** The tab has been in the background since the server last knew. */
let wasHidden = document.hidden
let scrollNumber = 0
let lastReport = ''
/** The last report without its rows, its legible messages, those that the server does not know yet, and when it is sent. */
let reported = {setting: '', legible: [0], unsent: [0], at: 0}
let reportTimer = 0
let reportFrame = 0

const layout = () => [conversation.clientWidth, conversation.clientHeight, rows.offsetHeight].join()
/** lowerEdge includes the status line, so that rows stay where they are when it comes and goes. */
const lowerEdge = () => conversation.getBoundingClientRect().bottom + ($('room').contains($('status')) ? $('status').offsetHeight : 0)
const allRows = () => findAll(rows, ':scope > *')

/** @param {HTMLElement[]} list of rows */
const seqsOf = list => list.map(row => Number(row.dataset.seq)).filter(Boolean)

export function visibleRows() {
	const screen = conversation.getBoundingClientRect()
	return allRows().filter(row => {
		const {top, bottom} = row.getBoundingClientRect()
		return bottom > screen.top && top < screen.bottom
	})
}

/** clearArea returns the part of the conversation that the floating buttons cannot cover. */
function clearArea() {
	const {top, bottom, height} = conversation.getBoundingClientRect()
	const margin = Math.min(parseFloat(getComputedStyle(conversation).scrollPaddingTop), height / 4)
	return {top: top + margin, bottom: atEnd ? bottom : bottom - margin}
}

/** @type {WeakMap<HTMLElement, Set<string>>} which of its first and last line the user has seen of a row */
let seenLines = new WeakMap()

/**
 * isLegible reports whether a message counts as read: its last line is in view. If it may address the user, both its
 * first and its last line must have been.
 * @param {HTMLElement} row
 * @param {{top: number, bottom: number}} area of the screen
 */
function isLegible(row, area) {
	const parts = findAll(row, '.text, .picture, .player, .folded-mention').map(part => part.getBoundingClientRect())
	const [first, last] = [parts[0], parts.at(-1)]
	if (!last) return false
	const showsFirst = first.top >= area.top && Math.floor(first.top + legibleHeight) <= area.bottom
	const showsLast = Math.max(last.top, last.bottom - legibleHeight) >= area.top && Math.floor(last.bottom) <= area.bottom
	const mayAddressUser = !state.label.startsWith('#') || thread.contains(row) || row.querySelector('.mention, .reply')
	if (!mayAddressUser) return showsLast
	const seen = new Set(seenLines.get(row))
	if (showsFirst) seen.add('first')
	if (showsLast) seen.add('last')
	if (isLooking()) seenLines.set(row, seen)
	return seen.size === 2 && (showsFirst || showsLast)
}

/** position describes the reading position for a new session. */
export function position() {
	const seqs = seqsOf(allRows())
	return {seq: atEnd ? 0 : seqsOf(visibleRows()).at(-1), rows: {from: seqs[0], to: seqs.at(-1)}, hidden: wasHidden}
}

export const isAtEnd = () => atEnd

export const currentPlace = () => atEnd ? undefined : place

/** @param {Place} earlier */
export function returnTo(earlier) {
	markTarget()
	atEnd = false
	place = earlier
	noted.layout = ''
	handleMove()
}

/** @param {boolean} current whether the server has sent the rows that the page holds */
export function setRowsAreCurrent(current) {
	rowsAreCurrent = current
	lastReport = ''
}

export const hasCurrentRows = () => rowsAreCurrent

/** leaveRoom forgets the position, and stops the server from counting new messages as read. */
export function leaveRoom() {
	markTarget()
	atEnd = true
	setRowsAreCurrent(false)
	setReading('')
	if (state.online) send({do: 'view', focused: false})
}

/** @returns {Anchors} to pass to restoreScroll after rows have changed */
export function takeAnchors() {
	adapt()
	return visibleRows().map(row => [row.id, row.getBoundingClientRect().bottom])
}

/**
 * restoreScroll keeps the anchors where they were on the screen, or applies the server's scroll request.
 * @param {Anchors} anchors
 * @param {ScrollRequest} [request]
 */
export function restoreScroll(anchors = [], request) {
	const anchor = anchors.find(([id]) => document.getElementById(id))
	const target = request?.seq ? allRows().find(row => Number(row.dataset.seq) >= request.seq) ?? allRows().at(-1) : null
	if (request) {
		scrollNumber = request.number
		atEnd = !target
		if (['opened', 'unread'].includes(request.to)) seenLines = new WeakMap() // The end may have flashed by.
	}
	if (target && request?.to === 'show') {
		target.scrollIntoView({block: 'center'})
		markTarget(target)
	} else if (target && request?.to === 'unread') {
		const first = rows.querySelector('.new') ?? target
		first.scrollIntoView()
	} else if (atEnd) {
		conversation.scrollTop = conversation.scrollHeight
	} else if (anchor) {
		conversation.scrollTop += $(anchor[0]).getBoundingClientRect().bottom - anchor[1]
	} else {
		target?.scrollIntoView({block: 'end'})
	}
	const divider = request?.to === 'opened' ? rows.querySelector('.new') : null
	if (divider && divider.getBoundingClientRect().top < clearArea().top) divider.scrollIntoView()
	if (request) updateAtEnd()
	notePlace()
	reportView()
}

/** @param {Element | null} [row] to which a link or search result has led; it stands out until the user moves on */
export function markTarget(row) {
	marked?.removeAttribute('data-target')
	marked = row?.querySelector('article')
	marked?.setAttribute('data-target', '')
	marked?.focus({preventScroll: true})
}

export function goToEnd() {
	markTarget()
	if (!atEnd) send({do: 'end'})
	atEnd = true
	restoreScroll()
}

/** @param {number} pages to scroll down; negative to scroll up */
export function scrollByPages(pages) {
	if (state.inThread) return thread.scrollBy(0, thread.clientHeight * 0.9 * pages)
	const {top, bottom} = clearArea()
	conversation.scrollBy(0, (bottom - top) * 0.9 * pages)
}

function updateAtEnd() {
	if (!conversation.offsetHeight) return
	atEnd = !state.page.newer && conversation.scrollHeight - conversation.scrollTop - conversation.clientHeight < 8
}

function notePlace() {
	noted = {top: conversation.scrollTop, layout: layout()}
	const row = atEnd ? undefined : visibleRows().at(-1)
	if (!row) return
	const {bottom, height} = row.getBoundingClientRect()
	place = {id: row.id, hidden: (bottom - lowerEdge()) / height}
}

/** adapt handles what has happened without the page's doing: a change of size, or the user's scrolling. */
function adapt() {
	if (layout() !== noted.layout) {
		const row = document.getElementById(place.id)?.getBoundingClientRect()
		if (atEnd) conversation.scrollTop = conversation.scrollHeight
		else if (row) conversation.scrollTop += row.bottom - row.height * place.hidden - lowerEdge()
		noted = {top: conversation.scrollTop, layout: layout()}
	} else if (conversation.scrollTop !== noted.top) {
		updateAtEnd()
		notePlace()
	}
}

const isLooking = () => !document.hidden && document.hasFocus() && !dialog.open

/**
 * reportView tells the server what is on the screen. Nothing else counts as read. While the user is looking, it waits
 * for the browser to draw the page, because a busy browser may never draw rows that are soon scrolled away.
 */
export function reportView() {
	$('newest').hidden = atEnd
	cancelAnimationFrame(reportFrame)
	if (isLooking()) reportFrame = requestAnimationFrame(sendView)
	else sendView()
}

function sendView() {
	const focused = isLooking() && conversation.offsetHeight > 0
	const isLive = state.online && rowsAreCurrent && serverHasRoom()
	setReading(isLive && focused && atEnd ? state.room : '')
	wasHidden = document.hidden || wasHidden && !isLive
	if (!isLive) return
	const visible = visibleRows()
	const area = clearArea()
	const threadRows = isLooking() && thread.offsetHeight ? findAll(thread, '[data-thread] > [data-seq]') : []
	const view = {
		do: 'view', room: state.room, focused, hidden: document.hidden, covered: !conversation.offsetHeight,
		atEnd, scroll: scrollNumber, silent: !canNotify('granted'),
		visible: seqsOf(visible),
		obscured: seqsOf(visible.filter(row => !isLegible(row, area))),
		inThread: seqsOf(threadRows.filter(row => isLegible(row, thread.getBoundingClientRect()))),
	}
	const report = JSON.stringify([view, rows.firstElementChild?.id])
	if (report === lastReport) return
	const setting = JSON.stringify({...view, visible: [], obscured: []})
	const legible = view.visible.filter(seq => !view.obscured.includes(seq))
	const added = legible.filter(seq => !reported.legible.includes(seq))
	const onlyFollows = !!lastReport && atEnd && setting === reported.setting && added.every(seq => seq > reported.legible[0])
	if (!reported.unsent.every(seq => legible.includes(seq))) flush() // The new report would omit a message that was seen.
	const unsent = isDeferring() ? [...reported.unsent, ...added] : added
	const now = performance.now()
	const due = reported.at > now ? reported.at : reported.at + reportInterval
	const delay = onlyFollows ? Math.max(due - now, 0) : 0
	if (delay) defer(view, delay)
	else send(view)
	reported = {setting, legible, unsent, at: now + delay}
	lastReport = report
}

function handleMove() {
	adapt()
	reportTimer ||= setTimeout(() => {
		reportTimer = 0
		reportView()
	}, 50)
}

conversation.addEventListener('scroll', handleMove)
thread.addEventListener('scroll', handleMove)
const sizes = new ResizeObserver(handleMove)
sizes.observe(conversation)
sizes.observe(rows)
for (const type of ['focus', 'blur']) addEventListener(type, reportView)
document.addEventListener('visibilitychange', reportView)

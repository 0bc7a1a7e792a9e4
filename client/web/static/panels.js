// The dialog. The server renders its content; index.html has the title of each kind.
/** @import {Action} from '../protocol.js' */
import {ask, isAnswered, lastAsk} from './connection.js'
import {$, closest, dialog, find, findAll, input, parse, restoreCaret, touch, updateChildren} from './dom.js'
import {messageMenu} from './message_menu.js'
import {canNotify} from './notices.js'
import {reportView} from './scroll.js'
import {applyResults, hasSearch, isActivity, isSearch, repeatSearch, requestSearch, searchCoversRoom, searchField, showSearch} from './search.js'
import {isPlaceholder, state} from './state.js'

export const query = find(document, '#query', HTMLInputElement)

/** @typedef {{text?: string, seq?: number, from?: HTMLElement}} About the subject of a dialog, and its opener */

/** The user has opened the dialog or the search pane while a room was still opening. */
let wasOpenedEarly = false

const body = $('panel-body')
/** The server's list of users begins with this button. Without it, the first user would be in its place for a round trip. */
const groupButton = '<button data-panel="group"><svg class="icon" aria-hidden="true"><use href="#i-people"/></svg>' +
	'<span>Message several people</span></button>'
const shareForm = find(document, '#share', HTMLFormElement)
/** @type {About} of the open dialog */
let subject = {}
/** The number of the ask that has opened the dialog, or 0. Content for an earlier one belongs to another dialog. */
let openingAsk = 0
/** @type {{update?: DocumentFragment} | null} set while the dialog ignores the server; see restorePanel */
let frozen = null
/** @type {HTMLDataElement | null} the server's part of the message's menu */
let menuTexts = null
/** The user has typed into one of the dialog's forms, and has not submitted it. */
let hasInput = false

/** @param {string} name */
const infoOf = name => find(find(document, '#panels', HTMLTemplateElement).content, `[data-name="${name}"]`, HTMLElement)

/**
 * findsRooms reports whether a dialog opens rooms.
 * @param {string} name
 */
export const findsRooms = (name = dialog.dataset.name ?? '') => name === 'rooms' || name === 'direct'

/**
 * showPanel opens a dialog that the server already knows about.
 * @param {string} name
 * @param {About} about its text also fills the search field
 */
export function showPanel(name, about) {
	const {text = '', from} = about
	subject = about
	openingAsk = 0
	notifyLeft()
	releasePanel()
	if (isSearch(name)) {
		dialog.dataset.name = ''
		dialog.close()
		return showSearch(name, text)
	}
	const {textContent: title, dataset: {placeholder = '', external, anchored}} = infoOf(name)
	if (dialog.dataset.name !== name) {
		body.replaceChildren()
		hasInput = false
		shareForm.reset()
		shareForm.hidden = true
	}
	dialog.dataset.name = name
	dialog.classList.remove('listed')
	dialog.classList.toggle('can-notify', canNotify('default'))
	$('panel-title').textContent = title
	query.hidden = !placeholder
	query.placeholder = (state.page.external && external) || placeholder
	query.value = text
	if (anchored === undefined || !dialog.open) anchorTo(anchored === undefined ? undefined : from)
	if (!dialog.open) dialog.showModal()
	focusPanel()
}

/** focusPanel chooses where typing goes. Any other control could take a letter or a space for a choice. */
export function focusPanel() {
	const field = findAll(dialog, '#query, [autofocus]').find(other => other.offsetHeight)
	const target = field ?? dialog
	target.focus()
}

/**
 * anchorTo makes the dialog a popover below or above a control. dialogs.css keeps it on the screen.
 * @param {HTMLElement | undefined} control is undefined for a dialog in the middle of the screen
 */
function anchorTo(control) {
	dialog.classList.toggle('anchored', !!control)
	if (!control) return
	const {left, top, bottom} = control.getBoundingClientRect()
	const isAbove = top > innerHeight * 0.6
	dialog.style.setProperty('--x', left + 'px')
	dialog.style.setProperty('--y', (isAbove ? top - 8 : bottom + 4) + 'px')
	dialog.style.setProperty('--shift', isAbove ? '-100%' : '0%')
}

/**
 * openPanel opens a dialog at the user's request. It does so offline too, or the query would be typed into the input.
 * @param {string} name
 * @param {About} about
 */
export function openPanel(name, {text, seq, from} = {}) {
	wasOpenedEarly = isPlaceholder(state.room)
	if (isSearch(name)) {
		showPanel(name, {text: text ?? (isActivity(name) ? '' : searchField.value)}) // A leftover query would hide rows.
		return repeatSearch()
	}
	if (dialog.open && infoOf(name).textContent === $('panel-title').textContent) text ??= query.value
	showPanel(name, {text, seq, from})
	if (findsRooms()) showRooms(knownRooms())
	menuTexts = null
	showMessageMenu()
	ask({do: 'panel', panel: name, text, seq})
	openingAsk = lastAsk()
	reportView()
}

/**
 * shareWith makes the dialog "share" ask for the comment, or return to its finder.
 * @param {string | undefined} destination as /share requires it
 * @param {HTMLElement | undefined} row of the finder
 */
export function shareWith(destination, row) {
	shareForm.hidden = !destination
	shareForm.dataset.run = `/share #${subject.seq} ${destination}`
	if (!destination || !row) return query.focus()
	$('share-with').replaceChildren(...row.cloneNode(true).childNodes)
	find(shareForm, 'input', HTMLInputElement).focus()
}

/** openSearch returns to the open search, or begins one in all rooms. */
export function openSearch() {
	if (!hasSearch() || isActivity()) return openPanel('find')
	wasOpenedEarly = isPlaceholder(state.room)
	closePanel()
	showSearch()
	searchField.select()
}

/** keepsFocus reports whether a late response must leave a dialog or a search alone, or the next keys would be posted. */
export function keepsFocus() {
	const hasQuery = (dialog.open && !query.hidden) || document.activeElement === searchField
	return state.inFrame && (hasQuery || (wasOpenedEarly && (dialog.open || searchCoversRoom())))
}

/** notifyLeft ends what belongs to the dialog's current content. */
function notifyLeft() {
	$('panel-notice').replaceChildren()
	document.getElementById('rejection')?.remove()
	dialog.dispatchEvent(new Event('left'))
}

export function closePanel() {
	if (!dialog.dataset.name) return
	dialog.dataset.name = ''
	frozen = null
	notifyLeft()
	dialog.close()
	const hasLostFocus = document.activeElement === document.body || dialog.contains(document.activeElement)
	if (hasLostFocus && !touch.matches) input.focus()
	else restoreCaret()
	requestSearch()
	reportView()
}

/**
 * @param {string} html of the server's panel, which is either search results or the content of the dialog
 * @param {number} panelAsk see frame.PanelAsk
 */
export function applyPanel(html, panelAsk = 0) {
	const wanted = parse(html)
	const isFirst = !body.firstChild
	const resultBefore = result()
	if (wanted.querySelector('[data-query]')) applyResults(wanted)
	else if (panelAsk < openingAsk) return
	else if (frozen) frozen.update = wanted
	else if (findsRooms()) showRooms(wanted)
	else if (wanted.querySelector('data')) showMessageMenu(wanted.querySelector('data'))
	else updateChildren(body, wanted)
	if (result() && result() !== resultBefore) showResult()
	if (isFirst) findAll(body, '[autofocus]')[0]?.focus()
	dialog.dispatchEvent(new Event('updated'))
}

/** result returns the server's error or confirmation of the last action, which is at the top of the dialog. */
const result = () => body.querySelector(':scope > :is([role=alert]:not(#rejection), [role=status]:not(.hint))')?.textContent

function showResult() {
	body.scrollTop = 0
	body.querySelector('.code')?.scrollIntoView({block: 'nearest'}) // On a phone, its QR code can fill the dialog.
}

/** showMessageMenu draws the dialog "message", if it is open. */
export function showMessageMenu(texts = menuTexts) {
	if (dialog.dataset.name !== 'message') return
	if (texts?.dataset.seq === String(subject.seq)) menuTexts = texts
	const menu = messageMenu(subject.seq, menuTexts)
	if (menu) updateChildren(body, menu)
}

/** @param {DocumentFragment} wanted replaces the finder's list. The row to which the user has moved keeps the focus. */
function showRooms(wanted) {
	const focused = closest(document.activeElement, '#panel-body a')?.dataset.room
	const isOutdated = findAll(wanted, '[data-for]').some(list => list.dataset.for !== query.value)
	if (isOutdated) return
	updateChildren(body, wanted)
	if (focused) (findAll(body, 'a').find(link => link.dataset.room === focused) ?? query).focus()
}

/**
 * knownRooms returns the finder's list until the server has sent it: the user's rooms whose names begin with the query, which
 * it ranks first, and the matches among the last results. See command.Choices for the order.
 */
function knownRooms() {
	const [, sign, typed] = query.value.trim().toLowerCase().match(/^([#@]?)(.*)/) ?? []
	const onlyUsers = sign === '@' || dialog.dataset.name === 'direct'
	const rank = (/** @type {HTMLElement} */ link) => typed ? link.dataset.label?.length ?? 0 : Number(!link.matches('.unread'))
	const own = findAll($('rooms'), 'a').sort((a, b) => rank(a) - rank(b))
	const fragment = parse(`<div class="list">${dialog.dataset.name === 'direct' && !typed ? groupButton : ''}</div>`)
	const listed = new Set()
	for (const link of [...own, ...findAll(body, 'a')]) {
		const {room = '', label = ''} = link.dataset
		const isWantedKind = label.startsWith('#') ? !onlyUsers : sign !== '#'
		if (listed.has(room) || !isWantedKind || !label.replace(/^#/, '').toLowerCase().startsWith(typed)) continue
		listed.add(room)
		fragment.firstChild?.appendChild(document.importNode(link, true)).removeAttribute('aria-current')
	}
	return fragment
}

/**
 * restorePanel runs on a new connection. If that has a new session, the server starts the dialog from its beginning.
 * A dialog with typed text, or with a code that is shown only once, therefore stays as it is until releasePanel.
 */
export function restorePanel() {
	openingAsk = 0
	dialog.dispatchEvent(new Event('restored'))
	if (!dialog.open) {
		if (hasSearch()) requestSearch()
		return
	}
	const {name} = dialog.dataset
	const hasCode = !!body.querySelector('.code')
	if (hasCode || hasInput) frozen ??= {}
	if (hasCode && ['link', 'invitation', 'invite-external'].includes(name ?? '')) return // The server would create another code.
	if (query.hidden) ask({do: 'panel', panel: name, text: subject.text, seq: subject.seq})
	else sendQuery()
	for (const {dataset: {text}} of findAll(body, '[data-do=unpick]')) changePanel({do: 'pick', text})
}

/** releasePanel makes the dialog follow the server again, after the user has acted in it. */
export function releasePanel() {
	if (frozen?.update) updateChildren(body, frozen.update)
	frozen = null
}

/** @param {Action} action outdates the dialog's content until the server has answered */
export function changePanel(action) {
	dialog.classList.remove('listed')
	ask(action)
}

/** showListed highlights the row that Enter opens, once the dialog shows the result of the user's last action. */
export const showListed = () => dialog.classList.toggle('listed', isAnswered())

export const isListed = () => dialog.matches('.listed')

function sendQuery() {
	if (findsRooms()) showRooms(knownRooms())
	changePanel({do: 'panel', panel: dialog.dataset.name, text: query.value, seq: subject.seq})
}

query.addEventListener('input', sendQuery)
body.addEventListener('input', e => {
	hasInput ||= !!closest(e.target, 'input, textarea')
	if (dialog.dataset.name === 'schedule') frozen ??= {} // Its list changes whenever a message is sent.
})
body.addEventListener('submit', () => {
	hasInput &&= !state.online
})
dialog.addEventListener('close', () => {
	if (!dialog.open) closePanel() // The event can arrive after the next dialog has opened.
})

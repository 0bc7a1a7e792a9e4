// Shortcuts, and the rule that typing goes to the input.
import {perform} from './buttons.js'
import {postsMessage} from './commands.js'
import {editLast} from './composer.js'
import {send} from './connection.js'
import {fail} from './destination.js'
import {$, closest, dialog, findAll, input} from './dom.js'
import {context} from './drafts.js'
import {isHeld, pendingEntries} from './entries.js'
import {format} from './formatting.js'
import {hasRows} from './intent.js'
import {choose, linkOf} from './navigation.js'
import {showNotice} from './notices.js'
import {leavePanel} from './panel_closing.js'
import {openPanel, openSearch} from './panels.js'
import {roomLinks} from './place.js'
import {isShown} from './room_list.js'
import {visibleRows} from './scroll.js'
import {hasOpened, hasStopped, state} from './state.js'
import {defers} from './type_ahead.js'

/** @type {Record<string, () => void>} by shortcutOf. TestLongWebRoutes requires a row for each. */
export const shortcuts = {
	'Ctrl-k': () => openPanel('rooms'),
	'Ctrl-Shift-f': openSearch,
	'Alt-a': () => perform('next-unread', {seq: 0}),
	'Shift-Escape': () => perform('read', {seq: 0}),
	'Alt-ArrowUp': () => chooseNeighbour(-1, false),
	'Alt-ArrowDown': () => chooseNeighbour(1, false),
	'Alt-Shift-ArrowUp': () => chooseNeighbour(-1, true),
	'Alt-Shift-ArrowDown': () => chooseNeighbour(1, true),
}
/** @type {Record<string, string>} */
export const messageKeys = {r: 'reply', t: 'thread', e: 'edit', Delete: 'delete', Backspace: 'delete'}
/** The user has selected the focused message with the arrow keys. A message that was clicked has no shortcuts. */
let selecting = false
let reportedAt = -Infinity
let typedAt = -Infinity

/**
 * keyOf returns the name of a key, or its lowercase letter. A layout without Latin letters gets that of the US layout.
 * @param {KeyboardEvent} e
 */
function keyOf(e) {
	if (e.key.length > 1) return e.key
	return (/^[ -~]$/.test(e.key) ? e.key : e.code.replace(/^Key/, '')).toLowerCase()
}

/** @type {Record<string, string>} the formatting for each shortcut */
const styleKeys = {'Ctrl-b': 'bold', 'Ctrl-i': 'italic', 'Ctrl-Shift-x': 'strike'}

/** @param {KeyboardEvent} e */
const stepOf = e => Number(e.key === 'ArrowDown') - Number(e.key === 'ArrowUp')

/**
 * shortcutOf names a key with its modifiers. On a Mac, where Option types characters, those require an empty input.
 * @param {KeyboardEvent} e
 */
function shortcutOf(e) {
	if (e.altKey && /^[^a-z]$/i.test(e.key) && input.value) return ''
	return [(e.ctrlKey || e.metaKey) && 'Ctrl', e.altKey && 'Alt', e.shiftKey && 'Shift', keyOf(e)].filter(Boolean).join('-')
}

/**
 * @param {number} step
 * @param {boolean} onlyUnread
 */
function chooseNeighbour(step, onlyUnread) {
	const links = roomLinks().filter(a => a.matches('.unread, [aria-current]') || (!onlyUnread && isShown(a)))
	const at = links.findIndex(a => a.matches('[aria-current]'))
	const link = links.at(step < 0 ? Math.max(at, 0) - 1 : (at + 1) % links.length)
	if (link && link !== links[at]) choose(linkOf(link))
}

/**
 * expectedEntries returns the entries that are about to be stored. A key must not wait for those that another tab or the
 * server delays: it would then choose a message that was written meanwhile.
 */
const expectedEntries = () => state.page.status ? [] : pendingEntries().filter(isHeld)

/** knowsLastMessage reports whether the page has the text of the user's last message. A command such as /reply may post one. */
function knowsLastMessage() {
	const last = expectedEntries().findLast(({command, text}) => !command || postsMessage(text))
	return !!state.failure || (last ? !last.command : hasRows())
}

/** hasFinalRows reports whether the place shows its messages, including the user's last, or will not do so soon. */
const hasFinalRows = () => !!state.failure || (hasRows() && !expectedEntries().length)

/**
 * selectable returns the messages of the open thread or of the room, followed by the unsent ones.
 * @param {boolean} inThread
 */
function selectable(inThread) {
	const lists = inThread ? '#thread-rows, #thread-outbox' : '#rows, #outbox'
	return findAll($('chat'), `:is(${lists}) article[tabindex]:not(.failed)`)
}

/**
 * @param {HTMLElement} message is selected
 * @param {string} action a value of messageKeys, or "menu"
 */
function actOn(message, action) {
	const subject = {seq: Number(message.parentElement?.dataset.seq ?? 0), id: message.id, from: message}
	const isPossible = subject.seq > 0 || ['edit', 'delete', 'reply'].includes(action)
	if (!isPossible && action === 'thread') fail('Thread', 'its message has not been sent yet')
	else if (!isPossible) showNotice('This message has not been sent yet.')
	else if (action === 'menu') openPanel('message', subject)
	else perform(action, subject)
}

/**
 * handleMessageKey reports whether a key was meant for the messages.
 * @param {KeyboardEvent} e
 */
function handleMessageKey(e) {
	const message = closest(e.target, '#rows article, #thread-rows article, .unsent:not(.failed)')
	const isUp = e.target === input && e.key === 'ArrowUp' && !input.value
	if (isUp && defers(e, e.shiftKey ? hasFinalRows : knowsLastMessage, e.shiftKey)) return true
	if (isUp && !e.shiftKey) {
		if (!context.reply && !context.edit && !hasStopped()) editLast()
	} else if (isUp) {
		const rows = visibleRows()
		selectable(state.inThread).findLast(other => !other.closest('#rows') || rows.some(row => row.contains(other)))?.focus()
	} else if (message && stepOf(e)) {
		const all = selectable(!!message.closest('#thread'))
		const next = all[Math.max(0, all.indexOf(message) + stepOf(e))] ?? input
		next.focus()
	} else if (message && selecting) {
		if (keyOf(e) in messageKeys) actOn(message, messageKeys[keyOf(e)])
		else if (e.target === message && (e.key === 'Enter' || e.key === '+')) actOn(message, 'menu')
		else return false
		return true
	} else {
		return false
	}
	selecting = document.activeElement !== input
	return true
}

/**
 * isTyping reports whether a key outside any field is meant for the input.
 * @param {KeyboardEvent} e
 */
function isTyping(e) {
	if (closest(e.target, 'input, textarea')) return false
	if ((e.ctrlKey || e.metaKey) && !e.getModifierState('AltGraph')) return keyOf(e) === 'v'
	if (e.key === ' ' || e.key === 'Enter') return !closest(e.target, 'a, button, .player, #conversation:focus')
	return [...e.key].length === 1 || ['Escape', 'Backspace', 'Dead', 'Process'].includes(e.key)
}

document.addEventListener('keydown', e => {
	if (!state.page.user || e.defaultPrevented || !e.key) return // Autofill sends events without a key.
	const shortcut = shortcutOf(e)
	const isForDialog = dialog.open && !shortcut.startsWith('Ctrl')
	if (!dialog.open && e.altKey && stepOf(e) && defers(e, hasOpened)) return // Neighbours are relative to that room.
	if (shortcut in shortcuts && !isForDialog) leavePanel(shortcuts[shortcut])
	else if (dialog.open) return
	else if (e.target === input && shortcut in styleKeys) format(styleKeys[shortcut])
	else if (e.ctrlKey || e.metaKey || e.altKey || e.isComposing || !handleMessageKey(e)) {
		if (!isTyping(e)) return
		input.focus()
		// The browser types other keys into the input. An input that is covered gets no focus, and must not be sent.
		if (e.key !== 'Enter' || document.activeElement !== input) return
		input.dispatchEvent(new KeyboardEvent('keydown', {key: e.key, shiftKey: e.shiftKey}))
	}
	e.preventDefault()
})

function stopSelecting() {
	selecting = false
}

/** @param {Event} e shows that the user is present, which the server needs to know soon while it holds a mark */
function reportInput(e) {
	const isMove = e.type === 'pointermove'
	const pause = state.page.held ? 50 : 500
	if (isMove && !state.page.held || performance.now() - reportedAt < pause) return
	reportedAt = performance.now()
	send({do: isMove ? 'pointer' : 'input'})
}

/** reportTyping feeds the typing indicator of a direct conversation or a group. */
function reportTyping() {
	if (state.label.startsWith('#') || context.edit || !/^[^/]/.test(input.value) || performance.now() - typedAt < 1600) return
	typedAt = performance.now()
	send({do: 'typing', room: state.room})
}

input.addEventListener('input', reportTyping)
addEventListener('pointerdown', stopSelecting, true)
input.addEventListener('focus', stopSelecting)
for (const type of ['keydown', 'pointerdown', 'pointermove', 'wheel']) {
	addEventListener(type, reportInput, {capture: true, passive: true})
}

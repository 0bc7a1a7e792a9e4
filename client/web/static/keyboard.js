// Shortcuts, and the rule that typing goes to the input.
import {perform} from './buttons.js'
import {send} from './connection.js'
import {fail, hasFinalRows} from './destination.js'
import {$, closest, dialog, findAll, input} from './dom.js'
import {context} from './drafts.js'
import {format} from './formatting.js'
import {choose, linkOf} from './navigation.js'
import {openPanel, openSearch} from './panels.js'
import {roomLinks} from './place.js'
import {isShown} from './room_list.js'
import {visibleRows} from './scroll.js'
import {hasOpened, hasStopped, noRoom, state} from './state.js'
import {defers, defersEvenOffline} from './type_ahead.js'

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
let reportedAt = 0
let typedAt = 0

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

/** editLast edits the user's last message. If that has failed, the correction that follows must not become a message. */
function editLast() {
	if (context.reply || context.edit || hasStopped()) return
	const last = findAll($(state.inThread ? 'thread-rows' : 'rows'), '.editable').at(-1)
	const showsNewest = state.inThread || !state.page.newer
	if ($('chat').querySelector('.unsent')) fail(noRoom, 'you cannot edit your last message while some of your text is not sent')
	else if (last && showsNewest) perform('edit', {seq: Number(last.parentElement?.dataset.seq)})
}

/**
 * handleMessageKey reports whether a key was meant for the messages.
 * @param {KeyboardEvent} e
 */
function handleMessageKey(e) {
	const message = closest(e.target, '#rows article, #thread-rows article')
	const isUp = e.target === input && e.key === 'ArrowUp' && !input.value
	if (isUp && defersEvenOffline(e, hasFinalRows)) return true
	if (isUp && !e.shiftKey) {
		editLast()
	} else if (isUp) {
		const rows = state.inThread ? findAll($('thread-rows'), 'div[data-seq]') : visibleRows()
		rows.map(row => row.querySelector('article')).findLast(Boolean)?.focus()
	} else if (message && stepOf(e)) {
		const all = findAll(closest(message, '#rows, #thread-rows') ?? message, 'article')
		const next = all[Math.max(0, all.indexOf(message) + stepOf(e))] ?? input
		next.focus()
	} else if (message && selecting) {
		const subject = {seq: Number(message.parentElement?.dataset.seq), from: message}
		if (keyOf(e) in messageKeys) perform(messageKeys[keyOf(e)], subject)
		else if (e.target === message && (e.key === 'Enter' || e.key === '+')) openPanel('message', subject)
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
	if (shortcut in shortcuts && !isForDialog) shortcuts[shortcut]()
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
	if (isMove && !state.page.held || Date.now() - reportedAt < pause) return
	reportedAt = Date.now()
	send({do: isMove ? 'pointer' : 'input'})
}

/** reportTyping feeds the typing indicator of a direct conversation or a group. */
function reportTyping() {
	if (state.label.startsWith('#') || context.edit || !/^[^/]/.test(input.value) || Date.now() - typedAt < 1600) return
	typedAt = Date.now()
	send({do: 'typing', room: state.room})
}

input.addEventListener('input', reportTyping)
addEventListener('pointerdown', stopSelecting, true)
input.addEventListener('focus', stopSelecting)
for (const type of ['keydown', 'pointerdown', 'pointermove', 'wheel']) {
	addEventListener(type, reportInput, {capture: true, passive: true})
}

// Some keys choose from what the server has yet to send: a row of a dialog, or a message of a room that is loading. Such a
// key waits for it. Whatever the user types or clicks meanwhile queues behind that key, and is then replayed in order. If
// that is impossible, the text goes to the input. Writing a message never waits here; see early_tabs.js and own_messages.js.
import {placeIn} from './commands.js'
import {confirmation} from './confirm.js'
import {isAnswered} from './connection.js'
import {$, closest, dialog, find} from './dom.js'
import {edit, focused, isField, paste, press} from './key_replay.js'
import {isPlaceholder, placeOf, state} from './state.js'

/**
 * One of: some typed or pasted text, another key, or a click with the message that its target belonged to.
 * @typedef {{text?: string, isPasted?: boolean, key?: KeyboardEventInit, click?: Click}} Step
 */

/** @typedef {{target: Element, detail: number, seq?: string, mayLeave: boolean}} Click */

/**
 * @typedef {object} Wait
 * @property {() => boolean} isReady
 * @property {boolean} worksOffline the key is replayed if the connection is lost
 * @property {string} place the one that the input belongs to; see placeOf
 * @property {boolean} [isOutdated] another tab has added a message, which the key would choose
 * @property {Element | null} focus gets the focus back
 */

/** The dialogs and controls that choose where the user's next text goes. */
const placeDialogs = ['rooms', 'direct', 'browse', 'create', 'group', 'share']
const placeControls = 'a[href*="#"]:not([data-panel]), #rooms [data-panel], [data-room], [data-panel=rooms], ' +
	'[data-do*=thread], [data-do=write-here], [data-do=notes]'

const bar = $('type-ahead')
/** Receives the text, so that input methods and the keyboards of phones work. */
const field = find(bar, 'textarea', HTMLTextAreaElement)

/** @type {Wait | undefined} */
let wait
/** @type {Step[]} the key that waits, and what follows it */
let steps = []
/** How much of the field's text is in steps. */
let queuedLength = 0
let isComposing = false
/** @type {(text: string, isForElsewhere: boolean) => void} */
let handleStop = () => {}

/** @param {typeof handleStop} handler keeps the text that could not be replayed */
export function onStop(handler) {
	handleStop = handler
}

export const isWaiting = () => !!wait

/**
 * defers reports whether a key or a click must wait. Its handler then returns, and gets the event again once it is ready.
 * Without a connection, no key begins to wait.
 * @param {Event} e
 */
export function defers(e, isReady = isAnswered, worksOffline = false) {
	if (!state.online || isReady()) return false
	e.preventDefault()
	e.stopImmediatePropagation()
	field.value = textOf(steps)
	queuedLength = field.value.length
	steps.unshift(stepOf(e))
	wait = {isReady, worksOffline, place: placeOf(), focus: document.activeElement}
	bar.hidden = false
	takeFocus()
	return true
}

/** takeFocus also moves the bar, because nothing outside an open dialog can have the focus. */
function takeFocus() {
	if (!wait) return
	const parent = dialog.open ? dialog : $('composer').parentElement
	if (bar.parentElement !== parent) parent?.append(bar)
	field.focus({preventScroll: true})
}

/** @param {string} from is a place that the user's earlier command has left, so the queued keys are meant for the new one */
export function followCommand(from) {
	if (wait?.place === from) wait.place = placeOf()
}

/**
 * @param {Event} e
 * @returns {Step}
 */
function stepOf(e) {
	if (e instanceof KeyboardEvent) {
		const {key, code, ctrlKey, metaKey, altKey, shiftKey} = e
		return {key: {key, code, ctrlKey, metaKey, altKey, shiftKey}}
	}
	const target = closest(e.target, 'a, button') ?? (e.target instanceof Element ? e.target : document.body)
	const {detail = 0, clientX = 0} = e instanceof MouseEvent ? e : {}
	const isOnRoomList = target === dialog && clientX < $('rooms').getBoundingClientRect().right // behind the dialog
	const mayLeave = isOnRoomList || target.matches(placeControls) || !!placeIn(target.getAttribute('data-run') ?? '')
	return {click: {target, detail, seq: seqOf(target), mayLeave}}
}

/** @param {Element} target may be in the toolbar, which moves from message to message */
const seqOf = target => closest(target, '[data-seq]')?.dataset.seq

/** @param {Step[]} list */
const textOf = list => list.map(({text = '', key}) => key?.key === 'Enter' ? '\n' : text).join('')

/** @param {Step} step follows the text that was typed since the previous one */
function enqueue(step = {}) {
	if (field.value.length > queuedLength) steps.push({text: field.value.slice(queuedLength)})
	if (step.text || step.key || step.click) steps.push(step)
	field.value += textOf([step])
	queuedLength = field.value.length
}

function endWait() {
	const focus = wait?.focus
	enqueue()
	wait = undefined
	field.blur()
	if (focus instanceof HTMLElement) focus.focus({preventScroll: true})
	bar.hidden = true
	field.value = ''
}

/** @param {Step} step may ask for another place */
function mayLeave({key = {}, click}) {
	const names = key.altKey ? ['a', 'KeyA', 'ArrowUp', 'ArrowDown'] : ['k', 'KeyK'] // See shortcuts in keyboard.js.
	return click?.mayLeave || names.some(name => name === key.key || name === key.code)
}

function stop() {
	const hasLeft = isPlaceholder(state.room) || (!!wait && wait.place !== placeOf())
	if (wait) endWait()
	const text = textOf(steps).trim()
	const asksForPlace = placeDialogs.includes(dialog.dataset.name ?? '') || steps.some(mayLeave) || text.split('\n').some(placeIn)
	steps = []
	handleStop(text, hasLeft || asksForPlace)
}

/** resumeKeys must be called after every change that a key may be waiting for. */
export function resumeKeys() {
	if (!wait || isComposing) return
	const hasLostDialog = bar.parentElement === dialog && !dialog.open
	const hasQuestion = !dialog.open && !$('question').hidden && steps[0].key?.key === 'ArrowUp' // The keys would answer it.
	const blocksOfflineUse = !dialog.open && !state.online && !wait.worksOffline
	if (hasLostDialog || hasQuestion || blocksOfflineUse || wait.isOutdated || wait.place !== placeOf()) return stop()
	if (!(state.online ? wait.isReady() : wait.worksOffline)) return
	endWait()
	while (steps.length > 0 && !isWaiting()) {
		const step = steps.shift() ?? {}
		if (!confirmation.open && replay(step)) continue // A key from before the question must not answer it.
		steps.unshift(step)
		return stop()
	}
}

/** @param {Step} step is replayed if that is possible, which is reported */
function replay({text, isPasted, key, click}) {
	if (key) return press(key)
	if (text) return isPasted ? paste(text) : type(text)
	if (!click) return true
	const {target, detail, seq} = click
	if (!target.isConnected || seqOf(target) !== seq) return false
	if (target === dialog && !dialog.open) return false // The click was meant for a control behind the dialog.
	closest(target, 'a, button, input, textarea, [tabindex]')?.focus({preventScroll: true})
	target.dispatchEvent(new MouseEvent('click', {detail, bubbles: true, cancelable: true}))
	return true
}

/** @param {string} text outside a field, its first character may be a shortcut, or may move the focus to the input */
function type(text) {
	const target = focused()
	if (isField(target)) return edit(target, 'insertText', text)
	const [first, ...rest] = text
	if (rest.length > 0) steps.unshift({text: rest.join('')})
	return press({key: first})
}

/** @param {KeyboardEvent} e types a character, or is left to the browser or an input method */
function isForField(e) {
	const isCharacter = [...e.key].length === 1
	const isShortcut = (e.ctrlKey || e.metaKey || e.altKey) && !e.getModifierState('AltGraph')
	const usesClipboard = isShortcut && !e.altKey && [e.key, e.code].some(name => /^(Key)?[cv]$/i.test(name))
	return e.isComposing || usesClipboard || (isCharacter && !isShortcut) || /^(F\d|Shift|Control|Alt|Meta|Caps|Dead|Process|Unid)/.test(e.key)
}

addEventListener('keydown', e => {
	if (!wait || !e.key) return
	e.stopPropagation()
	if (isForField(e)) return takeFocus()
	e.preventDefault()
	if (e.key === 'Escape' && steps.at(-1)?.key?.key === 'Escape') stop()
	else enqueue(stepOf(e))
}, true)
addEventListener('click', e => {
	if (!wait) return
	e.preventDefault()
	e.stopPropagation()
	if (closest(e.target, '#type-ahead button')) stop()
	else if (e.target !== field) enqueue(stepOf(e))
}, true)
addEventListener('mousedown', e => {
	if (wait) e.preventDefault() // The focus moves when the click is replayed.
}, true)
addEventListener('focusin', e => {
	if (!wait || e.target === field) return
	wait.focus = document.activeElement
	queueMicrotask(takeFocus) // The code that has moved the focus may still need it.
})
addEventListener('paste', e => {
	if (!wait) return
	const text = e.clipboardData?.getData('text/plain').replace(/\r\n?/g, '\n')
	if (!text) return stop() // Files cannot be replayed.
	e.preventDefault()
	e.stopPropagation()
	enqueue({text, isPasted: true})
}, true)
for (const type of ['drop', 'pagehide']) addEventListener(type, () => wait && stop(), true)
addEventListener('storage', ({key, oldValue}) => {
	if (wait && !dialog.open && key?.startsWith('px.out.') && !oldValue) wait.isOutdated = true
})
field.addEventListener('compositionstart', () => {
	isComposing = true
})
field.addEventListener('compositionend', () => {
	isComposing = false
	resumeKeys()
})

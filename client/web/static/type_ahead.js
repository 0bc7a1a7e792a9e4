// A key must have the same effect at any latency, but some act on what the server has yet to send, such as Enter on the
// first row of a list. Such a key waits for it. Whatever the user types or clicks meanwhile queues behind that key, and is
// then replayed in order. If that is impossible, the page stops, and keeps the text.
import {isAnswered} from './connection.js'
import {$, closest, dialog, find} from './dom.js'
import {placeOf, state} from './state.js'

/**
 * One of: some typed text, another key, a click with the message that its target belonged to, or an action of whenReady.
 * @typedef {{text?: string, key?: KeyboardEventInit, click?: Click, action?: () => boolean}} Step
 */

/** @typedef {{target: Element, detail: number, seq?: string}} Click */

/** @typedef {HTMLInputElement | HTMLTextAreaElement} TextField */

/**
 * @typedef {object} Condition
 * @property {() => boolean} isReady
 * @property {boolean} [worksOffline] the key stops waiting if the connection is lost
 * @property {boolean} [followsChanges] the key assumes that the user's earlier lines run, so a question about one stops it
 */

/**
 * The place is the one that the input belongs to; see placeOf. The focus returns to its element.
 * @typedef {Condition & {place: string, focus: Element | null}} Wait
 */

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
/** @type {(text: string) => void} */
let handleStop = () => {}

/** @param {typeof handleStop} handler keeps the text that could not be replayed, and what follows, from being sent */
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
	return state.online && defer(e, {isReady, worksOffline})
}

/**
 * defersEvenOffline is defers for an event that would act on the wrong text while the user's earlier ones are not stored.
 * @param {Event} e
 * @param {() => boolean} isReady
 */
export const defersEvenOffline = (e, isReady) => defer(e, {isReady, followsChanges: true})

/**
 * @param {Event} e
 * @param {Condition} condition
 */
function defer(e, condition) {
	if (condition.isReady()) return false
	e.preventDefault()
	e.stopImmediatePropagation()
	startWaiting(stepOf(e), condition)
	return true
}

/**
 * whenReady runs an action at once, or else makes it wait like a key.
 * @param {() => boolean} isReady
 * @param {() => boolean} action reports whether it was possible
 */
export function whenReady(isReady, action) {
	if (isReady()) action()
	else startWaiting({action}, {isReady, followsChanges: true})
}

/** deferNextKeys makes the next keys wait for the server's response to the last ask. */
export function deferNextKeys() {
	if (state.online) startWaiting({}, {isReady: isAnswered})
}

/**
 * @param {Step} first
 * @param {Condition} condition
 */
function startWaiting(first, condition) {
	field.value = textOf(steps)
	queuedLength = field.value.length
	steps.unshift(first)
	wait = {...condition, place: placeOf(), focus: document.activeElement}
	bar.hidden = false
	takeFocus()
}

/** takeFocus also moves the bar, because nothing outside an open dialog can have the focus. */
function takeFocus() {
	if (!wait) return
	const parent = dialog.open ? dialog : document.body
	if (bar.parentElement !== parent) parent.append(bar)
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
	return {click: {target, detail: e instanceof UIEvent ? e.detail : 0, seq: seqOf(target)}}
}

/** @param {Element} target may be in the toolbar, which moves from message to message */
const seqOf = target => closest(target, '[data-seq]')?.dataset.seq

/** @param {Step[]} list */
const textOf = list => list.map(({text = '', key}) => key?.key === 'Enter' ? '\n' : text).join('')

/** @param {Step} step follows the text that was typed since the previous one */
function enqueue(step = {}) {
	if (field.value.length > queuedLength) steps.push({text: field.value.slice(queuedLength)})
	if (step.key || step.click) steps.push(step)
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

function stop() {
	if (wait) endWait()
	const text = textOf(steps).trim()
	steps = []
	handleStop(text)
}

/** resumeKeys must be called after every change that a key may be waiting for. */
export function resumeKeys() {
	if (!wait || isComposing) return
	const hasLostDialog = bar.parentElement === dialog && !dialog.open
	const hasQuestion = wait.followsChanges && !$('question').hidden
	if (hasLostDialog || hasQuestion || wait.place !== placeOf()) return stop()
	if (!(state.online ? wait.isReady() : wait.worksOffline)) return
	endWait()
	while (steps.length > 0 && !isWaiting()) {
		if (!replay(steps.shift() ?? {})) return stop()
	}
}

/** @param {Step} step is replayed if that is possible, which is reported */
function replay({text, key, click, action}) {
	if (action) return action()
	if (key) return press(key)
	if (text) return type(text)
	if (!click) return true
	const {target, detail, seq} = click
	if (!target.isConnected || seqOf(target) !== seq) return false
	if (target === dialog && !dialog.open) return false // The click was meant for a control behind the dialog.
	closest(target, 'a, button, input, textarea, [tabindex]')?.focus({preventScroll: true})
	target.dispatchEvent(new MouseEvent('click', {detail, bubbles: true, cancelable: true}))
	return true
}

/** focused ignores an element that has just been hidden, which keeps the focus until the browser draws the page. */
function focused() {
	const element = document.activeElement
	if (element instanceof HTMLElement && !element.getClientRects().length) element.blur()
	return document.activeElement
}

/**
 * @param {Element | null} element
 * @returns {element is TextField}
 */
const isField = element => element instanceof HTMLInputElement || element instanceof HTMLTextAreaElement

/** @param {string} text outside a field, its first character may be a shortcut, or may move the focus to the input */
function type(text) {
	const target = focused()
	if (isField(target)) return edit(target, 'insertText', text)
	const [first, ...rest] = text
	if (rest.length > 0) steps.unshift({text: rest.join('')})
	return press({key: first})
}

/**
 * press passes a key to the page's handlers. The browser does nothing for such an event, so the common defaults follow.
 * @param {KeyboardEventInit} init
 */
function press(init) {
	const event = new KeyboardEvent('keydown', {...init, bubbles: true, cancelable: true})
	if (!focused()?.dispatchEvent(event)) return true
	const {key} = event
	const target = focused()
	if (event.ctrlKey || event.metaKey || event.altKey) return false
	if (key === 'Escape') return !dialog.open || dialog.dispatchEvent(new Event('cancel'))
	if (key === 'Tab') return target?.id === 'input' // An early Tab never leaves the input.
	if (isField(target)) return pressInField(key, target)
	if (key === 'Enter' || key === ' ') closest(target, 'a, button')?.click()
	return true
}

/**
 * @param {string} key
 * @param {TextField} target
 */
function pressInField(key, target) {
	if ([...key].length === 1) return edit(target, 'insertText', key)
	if (key === 'Backspace') return edit(target, 'deleteContentBackward', '')
	if (key !== 'Enter') return !target.value // The key would move the cursor.
	if (target instanceof HTMLTextAreaElement) return edit(target, 'insertLineBreak', '\n')
	target.form?.requestSubmit()
	return true
}

/**
 * edit replaces a field's selection, with the events that typing would cause. execCommand would do nothing just after a
 * dialog has closed.
 * @param {TextField} target
 * @param {string} inputType
 * @param {string} text is empty for Backspace
 */
function edit(target, inputType, text) {
	const {value, selectionStart: start, selectionEnd: end} = target
	if (start === null || end === null) return false // such as a field for a date
	if (!target.dispatchEvent(new InputEvent('beforeinput', {inputType, cancelable: true}))) return true
	const erased = !text && start === end ? [...value.slice(0, start)].at(-1) ?? '' : ''
	target.setRangeText(text, start - erased.length, end, 'end')
	target.dispatchEvent(new InputEvent('input', {inputType, bubbles: true}))
	return true
}

/** @param {KeyboardEvent} e types a character, or is left to the browser or an input method */
function isForField(e) {
	const isCharacter = [...e.key].length === 1
	const isShortcut = (e.ctrlKey || e.metaKey || e.altKey) && !e.getModifierState('AltGraph')
	const isPaste = isShortcut && !e.altKey && e.code === 'KeyV'
	return e.isComposing || isPaste || (isCharacter && !isShortcut) || /^(F\d|Shift|Control|Alt|Meta|Caps|Dead|Process|Unid)/.test(e.key)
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
// A paste cannot be replayed, because it may have files, and must not run as a command.
for (const type of ['paste', 'drop', 'pagehide']) addEventListener(type, () => wait && stop(), true)
field.addEventListener('compositionstart', () => {
	isComposing = true
})
field.addEventListener('compositionend', () => {
	isComposing = false
	resumeKeys()
})

// What the user is writing in each room and thread: the text, its files, and the message that it replies to, or an edit.
/** @import {Entry, MessageRef, Reply} from '../protocol.js' */
import {$, find, input} from './dom.js'
import {placeOf, state} from './state.js'
import {keysOf, load, trySave} from './storage.js'

/** @typedef {{reply?: Reply, edit?: MessageRef & {text: string, replaces?: string[]}}} Context */

/** @type {Map<string, string>} the values for which the storage had no space */
const unsaved = new Map()
/** @type {Map<string, string>} by room: the text that is replied to. Other users' messages are not stored. */
const quotes = new Map()
/** @type {Map<string, string>} the place whose draft has each attachment, by its ID */
export const filePlaces = new Map()
/** @type {Context} of the chosen room */
export let context = {}

/** The input's first word before the user's next edit. */
let wordBefore = ''

/** The browser has one history of edits for all places. Undo must end at the text with which this one was entered. */
const undo = {place: '', firstText: '', lastInput: ''}

const kinds = /** @type {const} */ (['draft', 'context', 'pasted', 'restored'])

/**
 * @param {typeof kinds[number]} kind
 * @param {string} room
 */
const keyOf = (kind, room) => `${kind}.${state.page.user}.${room}`

/** @param {string} key */
const read = key => unsaved.get(key) ?? load(key)

/**
 * @param {string} key
 * @param {string} value
 */
function write(key, value) {
	unsaved.delete(key)
	if (!trySave(key, value)) unsaved.set(key, value)
}

const saveContext = () => write(keyOf('context', placeOf()), context.reply || context.edit ? JSON.stringify(context) : '')

/** resize makes the input as high as its text. Longer texts exceed the maximum anyway. */
const resize = () => $('field').setAttribute('data-text', input.value.slice(0, 5000))

/** saveDraft stores the content of the input. */
export function saveDraft() {
	resize()
	if (!input.value && !context.edit) write(keyOf('restored', placeOf()), '')
	if (!context.edit) return write(keyOf('draft', placeOf()), input.value)
	context.edit.text = input.value
	saveContext()
}

/** @param {Entry} entry has returned to the input, and is remembered if it may have been posted */
export function noteRestored({id, seen, room, sentBy, failure = ''}) {
	const mayBePosted = !!sentBy && !!failure && !failure.startsWith('Not sent') && room === state.room
	write(keyOf('restored', placeOf()), mayBePosted ? JSON.stringify({id, seen, text: input.value.trimEnd()}) : '')
}

/**
 * @param {string} text is about to be sent
 * @returns {Partial<Entry>} the fields that keep a restored line from being posted twice
 */
export function asRetry(text) {
	const restored = JSON.parse(read(keyOf('restored', placeOf())) || '{}')
	return restored.text === text ? {...restored, sentBy: 'several'} : {}
}

/** firstWord counts two slashes as a word, so that correcting a pasted path does not make them an escape. */
const firstWord = () => input.value.startsWith('//') ? '//' : input.value.split(/\s/, 1)[0]

/** startsWithPaste reports whether the input begins with a slash that the user has not typed. */
export const startsWithPaste = () => !!firstWord() && firstWord() === read(keyOf('pasted', placeOf()))

/** @param {Event} e has edited the input. A word that returns by a deletion or by Undo is still what it was. */
export function notePaste(e) {
	const word = firstWord()
	const isNewWord = word !== wordBefore && word.startsWith('/') && !context.edit
	wordBefore = word
	if (!isNewWord || !(e instanceof InputEvent) || !e.inputType.startsWith('insert')) return
	write(keyOf('pasted', placeOf()), /^insertFrom(Paste|Drop)/.test(e.inputType) ? word : '')
}

/** @param {string} place see placeOf */
export const draftOf = place => read(keyOf('draft', place))

/** @param {string} room which counts with its threads */
export const hasDraft = room => [keyOf('draft', room), ...keysOf(keyOf('draft', room + '/'))].some(key => read(key).trim())

export const isEmptyDraft = (place = placeOf()) =>
	!draftOf(place) && !read(keyOf('context', place)) && ![...filePlaces.values()].includes(place)

/** @param {string} place whose earlier draft has this name while another draft displaces it */
const displacedIn = place => place + '/displaced'

/** showDraft fills in the composer for the chosen place. */
export function showDraft() {
	if (isEmptyDraft()) moveDraft(displacedIn(placeOf()), placeOf())
	fillComposer()
}

function fillComposer() {
	context = JSON.parse(read(keyOf('context', placeOf())) || '{}')
	const {reply, edit} = context
	const quote = quotes.has(placeOf()) ? ': ' + quotes.get(placeOf()) : ''
	$('context').hidden = !reply && !edit
	const scheduled = document.querySelector(`div[data-seq="${edit?.seq}"] .scheduled-mark`)?.textContent
	const editing = scheduled ? 'Editing · ' + scheduled : 'Editing your message'
	find($('context'), 'span', HTMLElement).textContent = reply ? `Replying to ${reply.user}${quote}` : editing
	$('context').classList.toggle('wraps', !!scheduled)
	const text = edit?.text ?? read(keyOf('draft', placeOf()))
	if (input.value !== text) input.value = text
	if (undo.place !== placeOf()) Object.assign(undo, {place: placeOf(), firstText: text, lastInput: ''})
	resize()
}

/**
 * setContext starts a reply or an edit, or ends it. The room's draft returns after an edit.
 * @param {Context} next
 * @param {string} quote
 */
export function setContext(next, quote = '') {
	context = next
	if (quote) quotes.set(placeOf(), quote)
	else quotes.delete(placeOf())
	saveContext()
	showDraft()
}

/** clearDraft empties the composer after its content was sent. */
export function clearDraft() {
	if (!context.edit) for (const kind of kinds) write(keyOf(kind, placeOf()), '')
	setContext({})
}

/** @param {string} place whose text is removed and returned, with that of its edit */
export function takeDraft(place) {
	const texts = [JSON.parse(read(keyOf('context', place)) || '{}').edit?.text, draftOf(place)]
	deleteDraft(place)
	return texts.filter(Boolean).join('\n')
}

/**
 * moveDraft moves a whole draft. The one that it displaces returns afterwards: joined, one would get the other's target.
 * @param {string} from
 * @param {string} to
 */
export function moveDraft(from, to) {
	if (from === to || isEmptyDraft(from)) return
	moveDraft(to, displacedIn(to))
	for (const kind of kinds) {
		write(keyOf(kind, to), read(keyOf(kind, from)))
		write(keyOf(kind, from), '')
	}
	for (const [id, place] of filePlaces) {
		if (place === from) filePlaces.set(id, to)
	}
	if (to !== displacedIn(from)) moveDraft(displacedIn(from), from)
}

/** @param {string} room whose draft, reply and edit are deleted, with those of its threads */
export function deleteDraft(room) {
	for (const kind of kinds) {
		for (const key of [keyOf(kind, room), ...keysOf(keyOf(kind, room + '/'))]) write(key, '')
	}
	quotes.delete(room)
}

/** @param {string} inputType would bring text from another place */
function crossesPlaces(inputType) {
	const isAtFirstText = undo.lastInput === 'historyUndo' && input.value === undo.firstText
	return inputType.startsWith('history') && (!undo.lastInput || (inputType === 'historyUndo' && isAtFirstText))
}

input.addEventListener('beforeinput', e => {
	wordBefore = firstWord()
	if (crossesPlaces(e.inputType)) e.preventDefault()
})
input.addEventListener('input', e => {
	if (e instanceof InputEvent) undo.lastInput = e.inputType
})
// Tabs share one draft for each place. A tab that displayed an older text would overwrite the newer one.
addEventListener('storage', ({key}) => {
	if (key?.endsWith(`.${state.page.user}.${placeOf()}`)) fillComposer()
})

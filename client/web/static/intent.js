// What Enter will do: the line that describes it while the user types, and the question that a line can lead to.
/** @import {Description, Entry, Option, Sight} from '../protocol.js' */
import {changeIn, mayMeanLastMessage} from './commands.js'
import {ask, isAnswered, send} from './connection.js'
import {$, findAll, input, replaceInInput, touch} from './dom.js'
import {context, notePaste, startsWithPaste} from './drafts.js'
import {pendingEntries} from './entries.js'
import {hasCurrentRows, visibleRows} from './scroll.js'
import {isPlaceholder, placeOf, state} from './state.js'

/** A command, or a text that may address a user. */
const describable = /^\s*\/|[@＠]|^[^\n:,]{1,64}[:,：，]/u
const maxDescribed = 16_000

/** @type {Description | null} the server's newest description, which may be of an earlier text */
let described = null
/** The place and the text that the server was last asked about. */
let asked = {place: '', text: '', connection: 0}
/** The room's newest record when the user began the command in the input. */
let newest = 0
/** @type {{entry: Entry, answer: (option: Option) => void} | null} */
let question = null
let picked = -1

/** hasRows reports whether the server has sent the messages of the room or thread that has the input. */
export function hasRows() {
	const lacksThread = state.inThread && !$('thread-rows').querySelector('[data-thread]')
	return !state.room || (hasCurrentRows() && !lacksThread)
}

/** @returns {Sight} what the user has on the screen */
export function sight() {
	const edges = $('thread-scroller').getBoundingClientRect()
	const inThread = findAll($('thread-rows'), 'div[data-seq]').filter(row => {
		const {top, bottom} = row.getBoundingClientRect()
		return bottom > edges.top && top < edges.bottom
	})
	const onScreen = [...visibleRows(), ...inThread].map(row => Number(row.dataset.seq ?? 0))
	const last = state.lastSeqs.get(state.room) ?? 0
	const pending = pendingEntries()
	// The server rejects a command whose message was deleted after "newest". The user's own deletion is no reason for that.
	const followsDeletion = pending.some(entry => changeIn(entry.text)?.text === '')
	return {
		onScreen,
		unsent: pending.filter(entry => !entry.command && entry.text).map(entry => entry.id),
		newest: followsDeletion ? 0 : newest || last,
		isBlank: !last || (state.inThread && !inThread.length),
		isPasted: startsWithPaste(),
		previous: {id: state.written},
	}
}

/**
 * describedLine returns the line whose description the user has seen, or "".
 * @param {string} text of the input
 */
export const describedLine = text => described?.text === text && asked.place === placeOf() ? described.line : ''

/** describe asks what Enter would do with the input, if that has changed. */
export function describe() {
	const value = input.value.trimEnd()
	const isWanted = !context.edit && !isPlaceholder(state.room) && value.length < maxDescribed && describable.test(value)
	const lacksTarget = mayMeanLastMessage(value) && pendingEntries().length > 0
	const text = isWanted && !lacksTarget ? value : ''
	if (!text) newest = 0
	if (asked.place === placeOf() && asked.text === text && asked.connection === state.connections) return
	if (asked.place !== placeOf() || !text || !state.online) described = null
	const isSameCommand = asked.place === placeOf() && asked.text.startsWith('/') && newest > 0
	if (text && !isSameCommand) newest = state.lastSeqs.get(state.room) ?? 0
	const thread = state.inThread ? {thread: true, reply: state.thread} : {}
	if (text) ask({do: 'describe', room: state.room, text, sight: sight(), ...thread})
	else if (asked.text) send({do: 'describe'})
	asked = {place: placeOf(), text, connection: state.connections}
	showIntent()
}

/** @param {Description} description */
export function applyDescription(description) {
	if (asked.text && description.room === state.room) described = description
}

/** showIntent draws the destination or the description, and marks the message that Enter will act on. */
export function showIntent() {
	const isAway = isPlaceholder(state.room)
	const destination = state.failure ? 'failed' : 'opening'
	if (isAway) $('composer').dataset.destination = destination
	else delete $('composer').dataset.destination
	const does = described?.does ?? ''
	const text = isAway ? state.failure : touch.matches ? does.replace('. Tab inserts @', '. Tap to insert @') : does
	const line = $('intent').firstElementChild
	if (line && line.textContent !== text) line.textContent = text
	$('intent').hidden = !text
	$('return').textContent = state.origin.room ? 'Back to ' + state.origin.label : 'Close'
	const seq = question?.entry.question?.seq || described?.seq
	for (const row of findAll($('chat'), '.described')) row.classList.remove('described')
	if (seq) for (const row of findAll($('chat'), `div[data-seq="${seq}"]`)) row.classList.add('described')
}

/**
 * showQuestion draws the question of an entry, or removes the previous one.
 * @param {Entry | undefined} entry
 * @param {(option: Option) => void} answer
 */
export function showQuestion(entry, answer) {
	const isSame = JSON.stringify(entry) === JSON.stringify(question?.entry)
	question = entry ? {entry, answer} : null
	if (isSame) return
	$('question').hidden = !entry
	$('question-text').textContent = entry?.question?.text ?? ''
	$('options').replaceChildren(...(entry?.question?.options ?? []).map((option, i) => {
		const row = Object.assign(document.createElement('div'), {id: 'option-' + i, textContent: option.label})
		row.setAttribute('role', 'option')
		row.onclick = () => question?.answer(option)
		return row
	}))
	pick(-1)
}

/** @param {number} index of the selected answer; -1 for none */
function pick(index) {
	picked = index
	for (const [i, row] of [...$('options').children].entries()) row.setAttribute('aria-selected', String(i === index))
	if (index < 0) input.removeAttribute('aria-activedescendant')
	else input.setAttribute('aria-activedescendant', 'option-' + index)
}

export const hasFix = () => described?.text === input.value.trimEnd() && !!described.fix

/** applyFix makes the correction that the description offers, and reports whether there is one. */
function applyFix() {
	if (!hasFix()) return false
	replaceInInput(0, input.value.length, described?.fix + input.value.slice(input.value.trimEnd().length))
	return true
}

/**
 * handleIntentKey reports whether a key in the input was meant for the question or the description.
 * @param {KeyboardEvent} e
 */
export function handleIntentKey(e) {
	const options = question?.entry.question?.options ?? []
	if (e.key === 'Tab' && !e.shiftKey) {
		return applyFix() || (!!input.value && !isAnswered()) // A Tab that expects a correction must not leave the input.
	} else if (!question) {
		return false
	} else if (e.key === 'ArrowDown') {
		pick((picked + 1) % options.length)
	} else if (e.key === 'ArrowUp') {
		pick((picked > 0 ? picked : options.length) - 1)
	} else if (e.key === 'Enter' && !e.shiftKey && picked >= 0) {
		question.answer(options[picked])
	} else if (e.key === 'Escape') {
		question.answer({label: '', line: '', exact: false})
	} else {
		return false
	}
	return true
}

input.addEventListener('input', e => {
	if (picked >= 0) pick(-1) // Typing never answers a question.
	notePaste(e)
	describe()
})
$('intent').addEventListener('click', applyFix)
for (const id of ['intent', 'question']) $(id).addEventListener('pointerdown', e => e.preventDefault()) // keeps a phone's keyboard open

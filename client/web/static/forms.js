// A dialog keeps what the user has entered until the server has accepted it, and shows a rejection beside it. A form with
// data-save has one button for several settings, and each element with data-command holds the fields of one command.
// Other forms make one entry of the outbox; see deliver. The page loads this module on first use.
/** @import {Entry, RoomLink} from '../protocol.js' */
import {send} from './connection.js'
import {$, closest, dialog, findAll} from './dom.js'
import {reveal} from './navigation.js'
import {showNotice} from './notices.js'
import {awaited, discard, newEntry, post, run} from './outbox.js'
import {noteSubmitted} from './own_messages.js'
import {hasWriting} from './panel_closing.js'
import {releasePanel} from './panels.js'
import {showPosted} from './posted.js'
import {isPlaceholder, state, targetOf} from './state.js'
import {alsoInRoom} from './thread.js'

/** @typedef {HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement} Field */
/** @typedef {RoomLink & Partial<Entry>} Target the room and thread in which the form was submitted */

/**
 * @typedef {object} Submission
 * @property {HTMLElement} form
 * @property {Map<Field, string>} values as they were submitted
 * @property {Field[]} touched these count as edited even with their initial value, which a pending Save may outdate
 * @property {Target} target
 * @property {Set<string>} laterEvents the types of the user's events in the form since this submission
 */

/** @type {WeakMap<HTMLElement, string>} each group's last successful command */
const saved = new WeakMap()
let saving = Promise.resolve()

const waitingHint = Object.assign(document.createElement('p'), {
	id: 'panel-waiting', role: 'status', textContent: 'Waiting to be sent. It is also sent if you close this dialog.',
})

/** @param {HTMLElement} group */
const fieldsOf = group => /** @type {Field[]} */ (findAll(group, 'input, textarea, select'))

/** @param {Field} field */
function initialValue(field) {
	if (field instanceof HTMLSelectElement) return [...field.options].find(option => option.defaultSelected)?.value
	return field.defaultValue
}

/**
 * changesOf returns the commands of the changed groups. The others are not sent, because another device may have changed
 * them meanwhile. An empty first field turns a setting off.
 * @param {Submission} submission
 */
function changesOf({form, values, touched}) {
	return findAll(form, '[data-command]').flatMap(group => {
		const {command: name, empty = 'off'} = group.dataset
		const fields = fieldsOf(group).filter(field => values.has(field))
		const texts = fields.map(field => values.get(field)?.trim())
		const command = `${name} ${texts[0] ? texts.join(' ') : empty}`
		const isEdited = fields.some(field => touched.includes(field) || values.get(field) !== initialValue(field))
		const isChanged = saved.has(group) ? saved.get(group) !== command : isEdited
		return isChanged ? {group, command} : []
	})
}

/**
 * attempt runs a command, and returns why it has failed, or "".
 * @param {string} command
 * @param {Target} target
 * @returns {Promise<string>}
 */
export async function attempt(command, target) {
	const id = run(command, target, {...target, awaits: true})
	if (!id) return 'Not saved: you are offline, or no room is open.'
	const failure = await new Promise(resolve => awaited.set(id, resolve))
	awaited.delete(id)
	return failure
}

/**
 * showFailure explains a rejection below an element of the dialog.
 * @param {HTMLElement} element
 * @param {string} text
 */
export function showFailure(element, text) {
	const error = Object.assign(document.createElement('p'), {id: 'rejection', className: 'error', role: 'alert', textContent: text})
	error.dataset.keep = ''
	error.style.scrollMargin = '1rem'
	element.after(error)
	error.scrollIntoView({block: 'nearest'})
}

export const hideFailure = () => document.getElementById('rejection')?.remove()

/**
 * postAndWait posts an entry, disables the dialog until its outcome, and returns why it has failed, or "". The entry may
 * have to wait like any message, so the user can close the dialog, or begin the next message. The result is then
 * undefined, and the outbox reports the outcome.
 * @param {Entry} entry
 * @returns {Promise<string | undefined>}
 */
async function postAndWait(entry) {
	post(entry)
	noteSubmitted(entry)
	const waiting = new AbortController()
	const options = {capture: true, signal: waiting.signal}
	/** @param {boolean} isWaiting */
	const setWaiting = isWaiting => {
		dialog.classList.toggle('delivering', isWaiting)
		if (isWaiting) $('panel-body').before(waitingHint)
		else waitingHint.remove()
		for (const part of findAll(dialog, '#panel-body, #share')) part.inert = isWaiting
	}
	setWaiting(true)
	dialog.focus()
	return new Promise(resolve => {
		/** @param {string} [failure] */
		const finish = failure => {
			waiting.abort()
			awaited.delete(entry.id)
			setWaiting(false)
			resolve(failure)
		}
		awaited.set(entry.id, finish)
		dialog.addEventListener('left', () => finish(), options)
		dialog.addEventListener('keydown', e => {
			if (/^\S$|^Dead$|^Process$/u.test(e.key) && !e.ctrlKey && !e.metaKey) reveal()
		}, options)
	})
}

/**
 * deliver posts the entry of a form, and closes the dialog once it has worked. It reports whether the entry has left
 * the form, which is false after a rejection.
 * @param {Entry} entry
 * @param {HTMLElement} form gets the rejection below it
 * @param {() => void} [restore] is called after a rejection
 */
export async function deliver(entry, form, restore) {
	const focused = closest(document.activeElement, '*')
	hideFailure()
	const failure = await postAndWait(entry).catch(() => 'The browser has no space to keep this.')
	if (failure) {
		discard(entry.id)
		restore?.()
		focused?.focus({preventScroll: true})
		showFailure(form, failure)
	} else if (failure === '') {
		reveal()
	}
	return !failure
}

/** @param {HTMLElement} form may have been closed or submitted while this module was loading */
const canSubmit = form => dialog.open && form.isConnected && !dialog.matches('.delivering')

/**
 * @param {HTMLElement} form
 * @param {string} command with the form's values
 */
export function runForm(form, command) {
	if (!canSubmit(form)) return
	const mayAsk = /^\/(member|share)/.test(command) // The server resolves the names in these.
	const room = isPlaceholder(state.room) && !mayAsk ? state.origin : state
	const entry = {...newEntry(room, command), line: mayAsk ? '' : command, command: true, awaits: true}
	deliver(entry, form)
}

/** @param {HTMLElement} form */
export async function postPoll(form) {
	if (!canSubmit(form)) return
	const [question, answers] = fieldsOf(form).map(field => field.value)
	const line = `/poll ${question.trim()}\n${answers.trim()}`
	const entry = {...newEntry(state, line), ...targetOf(), line, command: true, repeat: true}
	const delivery = deliver(entry, form)
	showPosted(entry)
	if (await delivery) alsoInRoom.checked = false
}

/** @param {Submission} submission waits for earlier ones, so that a double click finds nothing left to save */
export function submit(submission) {
	saving = saving.then(() => save(submission)).catch(reportError).finally(() => {
		if (!document.getElementById('rejection')) releasePanel() // An update could remove the rejected text.
	})
}

/**
 * save runs a form's commands until one is rejected. If the user has continued in the form, it neither moves the focus
 * nor closes the dialog, which would send the next keys to the room.
 * @param {Submission} submission
 */
async function save(submission) {
	const {form, target, laterEvents} = submission
	if (laterEvents.has('submit')) return // A later submission has newer values, and may already have run.
	const changes = changesOf(submission)
	const isShown = () => dialog.open && form.isConnected
	hideFailure()
	if (form.dataset.send) { // The server shows the result in the dialog.
		if (changes.length) send({do: form.dataset.send, text: changes.map(change => change.command).join('\n')})
		return
	}
	for (const {group, command} of changes) {
		const failure = await attempt(command, target)
		if (failure && !isShown()) return showNotice(failure)
		if (failure) {
			if (laterEvents.size === 0) fieldsOf(group)[0].focus()
			return showFailure(group, failure)
		}
		saved.set(group, command)
	}
	if (isShown() && laterEvents.size === 0) reveal()
}

// Back leaves the page if that has no earlier step. Only the browser can ask then.
addEventListener('beforeunload', e => {
	if (hasWriting()) e.preventDefault()
})

// A form with data-save has one button for several settings, and must keep what the user has typed if the server rejects
// one of them. Each element with data-command holds the fields of one command. The page loads this module on first use.
/** @import {Entry, RoomLink} from '../protocol.js' */
import {send} from './connection.js'
import {dialog, findAll} from './dom.js'
import {reveal} from './navigation.js'
import {showNotice} from './notices.js'
import {awaited, run} from './outbox.js'
import {releasePanel} from './panels.js'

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
		const {command: name, separator = ' ', empty = 'off'} = group.dataset
		const fields = fieldsOf(group).filter(field => values.has(field))
		const texts = fields.map(field => field instanceof HTMLTextAreaElement ? values.get(field)?.trimEnd() : values.get(field)?.trim())
		const command = `${name} ${texts[0] ? texts.join(separator) : empty}`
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
	element.after(error)
}

export const hideFailure = () => document.getElementById('rejection')?.remove()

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

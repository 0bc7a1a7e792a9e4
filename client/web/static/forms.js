// A form with data-save has one button for several settings, and must keep what the user has typed if the server rejects
// one of them. Each element with data-command holds the fields of one command. The page loads this module on first use.
/** @import {Entry, RoomLink} from '../protocol.js' */
import {send} from './connection.js'
import {findAll, input, touch} from './dom.js'
import {reveal} from './navigation.js'
import {awaited, newEntry, run} from './outbox.js'
import {closePanel} from './panels.js'
import {goToEnd} from './scroll.js'
import {state} from './state.js'
import {showThreadEnd} from './thread.js'
import {queuedClicks} from './type_ahead.js'

/** @typedef {HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement} Field */
/** @typedef {RoomLink & Partial<Entry>} Target the room and thread in which the form was submitted */

/** @type {Partial<Entry> | undefined} the last command, if its outcome was lost. With its ID, a retry posts no duplicate. */
let unconfirmed
/** @type {WeakSet<HTMLElement>} the groups whose initial values are outdated, because this form has saved others */
const saved = new WeakSet()

/** @param {HTMLElement} group */
const fieldsOf = group => /** @type {Field[]} */ (findAll(group, 'input, textarea, select'))

/** @param {Field} field */
function isChanged(field) {
	if (field instanceof HTMLSelectElement) return !field.selectedOptions[0].defaultSelected
	return field.value !== field.defaultValue
}

/**
 * commandOf returns the command with its fields as arguments. An empty first field turns the setting off.
 * @param {HTMLElement} group
 */
function commandOf(group) {
	const {command, separator = ' ', empty = 'off'} = group.dataset
	const values = fieldsOf(group).map(field => field.value.trim())
	return `${command} ${values[0] ? values.join(separator) : empty}`
}

/**
 * attempt runs a command, and returns why it has failed, or "".
 * @param {string} command
 * @param {Target} target
 * @returns {Promise<string>}
 */
async function attempt(command, target) {
	const isRetry = unconfirmed?.text === command && unconfirmed.room === target.room
	const entry = isRetry ? {...unconfirmed, isNew: false} : newEntry(target, command)
	const id = run(command, target, {...entry, ...target, awaits: true})
	if (!id) return 'Not saved: you are offline, or no room is open.'
	const failure = await new Promise(resolve => awaited.set(id, resolve))
	awaited.delete(id)
	unconfirmed = state.online ? undefined : entry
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

/**
 * save runs the commands of the changed fields, and stops at the first rejection. The other fields are not sent, because
 * another device may have changed them meanwhile.
 * @param {HTMLElement} form
 * @param {Target} target
 */
export async function save(form, target) {
	const changed = findAll(form, '[data-command]').filter(group => saved.has(group) || fieldsOf(group).some(isChanged))
	const commands = changed.map(commandOf)
	hideFailure()
	if (form.dataset.send) { // The server shows the result in the dialog.
		if (commands.length) send({do: form.dataset.send, text: commands.join('\n')})
		return
	}
	for (const [i, group] of changed.entries()) {
		const failure = await attempt(commands[i], target)
		if (failure) {
			showFailure(group, failure)
			return fieldsOf(group)[0].focus()
		}
		saved.add(group)
	}
	const isStillEditing = queuedClicks().some(clicked => clicked.closest('[data-command]'))
	if (isStillEditing && form.dataset.save !== 'message') return
	// type_ahead.js replays the submission as a click, followed by the keys that the user has typed since.
	form.onclick = () => {
		if (form.dataset.save !== 'message') return reveal()
		closePanel()
		if (!touch.matches) input.focus()
		if (target.thread) showThreadEnd()
		else goToEnd()
	}
}

// The user's messages as they will be once the outbox is empty, so that an edit need not wait for the server.
/** @import {Entry, MessageRef} from '../protocol.js' */
import {changeIn, isSchedule, laneOf, postsHere, postsMessage, schedulesMessage} from './commands.js'
import {$, findAll} from './dom.js'
import {startsWithPaste} from './drafts.js'
import {changeOf, entries, entryOf, hasFailed, pendingEntries} from './entries.js'
import {sight} from './intent.js'
import {newEntry} from './outbox.js'
import {placeOf, state} from './state.js'
import {keysOf, load, trySave} from './storage.js'
import {isUntransmitted} from './take_back.js'

/** @typedef {MessageRef & {text: string, tabs?: string[], isInView: boolean}} OwnMessage */

/**
 * @param {MessageRef} a
 * @param {MessageRef} b
 */
export const isSameMessage = (a, b) => a.seq && b.seq ? a.seq === b.seq : !!a.id && a.id === b.id

/** @param {Entry} entry is displayed in the room or thread that has the input */
function isInView({thread, reply, also}) {
	return state.inThread ? reply?.seq === state.thread?.seq : !thread || !!also
}

/** waitingEntries is like pendingEntries, but includes those of other tabs, which the room displays too. */
const waitingEntries = () => entries().filter(entry => entry.room === state.room && !hasFailed(entry) && !entry.question)

/** @returns {OwnMessage[]} the editable messages of the room and of its open thread, each oldest first */
export function ownMessages() {
	const view = $(state.inThread ? 'thread-rows' : 'rows')
	/** @type {OwnMessage[]} */
	let messages = findAll($('chat'), 'div[data-seq] > .editable').map(message => {
		const {seq, sent: id} = message.parentElement?.dataset ?? {}
		return {seq: Number(seq), id, text: message.dataset.source ?? '', isInView: view.contains(message)}
	})
	for (const entry of waitingEntries()) {
		const {id, text, tabs, command, file} = entry
		if (command) messages = withChange(messages, entry)
		else if (text && !file) messages.push({seq: 0, id, text: text.replace(/^\/\//, '/'), tabs, isInView: isInView(entry)})
	}
	return messages
}

/**
 * @param {OwnMessage[]} messages
 * @param {Entry} command is applied to them if it is an edit or a deletion
 */
function withChange(messages, command) {
	const change = changeIn(command.line || command.text)
	if (!change) return messages
	const named = {seq: change.seq, id: command.target}
	const last = command.lastOwn ?? messages.findLast(message => message.isInView)
	const target = named.seq || named.id ? named : last
	return messages.flatMap(message => {
		if (!target || !isSameMessage(message, target)) return message
		return change.text ? {...message, text: change.text, tabs: command.tabs} : []
	})
}

/** @returns {MessageRef | undefined} the user's last message in the room or thread that has the input */
export function lastOwnMessage() {
	const last = ownMessages().findLast(message => message.isInView)
	return last && {seq: last.seq, id: last.id}
}

/** @param {string} lastID is the only failed entry that the result may have besides the waiting ones */
function unsentEntries(lastID) {
	const last = entryOf(lastID)
	const failed = last && hasFailed(last) && last.room === state.room ? [last] : []
	return [...waitingEntries(), ...failed].sort((a, b) => a.at - b.at)
}

/**
 * lastUnsent returns the entry that /edit and /delete mean without a number, unless the last message is stored.
 * @param {string} lastID is the last message that the user has submitted, which counts even if it has failed
 */
function lastUnsent(lastID) {
	const pending = waitingEntries()
	const isDeleted = (/** @type {Entry} */ {id}) => pending.some(other => other.target === id && changeOf(other)?.text === '')
	const posts = (/** @type {Entry} */ entry) => !entry.command || (postsMessage(entry.text) && !/^\S+ +#\D/.test(entry.text))
	const isAttached = (/** @type {Entry} */ {id}) => pending.some(other => other.after === id)
	return unsentEntries(lastID)
		.findLast(entry => posts(entry) && !entry.opens && isInView(entry) && !isDeleted(entry) && !isAttached(entry))
}

/**
 * unsentScheduling returns the user's last entry in the view if that would schedule a new message.
 * @param {string} lastID see lastUnsent
 */
function unsentScheduling(lastID) {
	const isMessage = (/** @type {Entry} */ {command, text}) => !command || postsHere(text) || schedulesMessage(text)
	const last = unsentEntries(lastID).findLast(entry => isInView(entry) && isMessage(entry))
	return last?.command && schedulesMessage(last.text) ? last : undefined
}

/** See justScheduledFor in state/scheduled.go. */
const justScheduledFor = 3600_000

/** See IDPrefix in package schedule. */
const scheduledPrefix = 'scheduled-'

const schedulingKey = () => `scheduling.${state.page.user}.${placeOf()}`

/**
 * noteSubmitted remembers a /schedule for all tabs, until a message follows it.
 * @param {Entry} entry
 */
export function noteSubmitted({command, text, at, id}) {
	if (command && isSchedule(text)) trySave(schedulingKey(), `${at} ${id}`)
	else if (!command || postsHere(text)) trySave(schedulingKey(), '')
}

/** @param {string} id of an entry that has succeeded, and may be a remembered /schedule */
export function noteConfirmed(id) {
	const key = keysOf('scheduling.').find(other => load(other).endsWith(' ' + id))
	if (key) trySave(key, load(key).replace(id, 'confirmed'))
}

/**
 * followsScheduling reports whether the user has last written a /schedule here, whatever became of it. Up, /edit and /delete
 * must not choose a posted message then.
 * @param {string} lastID see lastUnsent
 */
export function followsScheduling(lastID) {
	if (unsentScheduling(lastID)) return true
	const serverAgrees = !!(state.inThread ? state.page.followsSchedulingInThread : state.page.followsScheduling)
	const [at, outcome] = load(schedulingKey()).split(' ')
	if (!at || Date.now() - Number(at) > justScheduledFor) {
		return serverAgrees && !lastUnsent(lastID) // It is from another device, and the server may lack a newer message.
	}
	const isPosted = outcome === 'confirmed' && !serverAgrees && !!lastOwnMessage()?.id?.startsWith(scheduledPrefix)
	return !isPosted
}

/**
 * changeOfLast returns the entry for an /edit or /delete without a number, if the server could choose its message only
 * after a wait. A text that starts with a digit may start with a number, which only the server can tell.
 * @param {string} line
 * @param {string[]} tabs
 * @param {string} lastID see lastUnsent
 */
export function changeOfLast(line, tabs, lastID) {
	const text = changeIn(line)?.text
	const isPlain = /^\/\S+( +[^\d# ]|$)/.test(line) && (!!text || !line.includes(' ')) && !startsWithPaste()
	const pending = pendingEntries()
	const followsUnresolved = pending.some(other => other.lastOwn && !other.line && laneOf(other.text) === 'text')
	if (text === undefined || !isPlain || followsUnresolved || state.failure) return undefined
	const scheduling = unsentScheduling(lastID)
	if (scheduling) return !text && isUntransmitted(scheduling) ? changeEntry({seq: 0, id: scheduling.id}, '') : undefined
	const unsent = lastUnsent(lastID)
	const lastEntry = waitingEntries().findLast(entry => !entry.command || postsHere(entry.text) || isSchedule(entry.text))
	const mayMeanScheduled = lastEntry ? lastEntry.command && isSchedule(lastEntry.text) : !!state.page.scheduled // Only the server can tell.
	if (mayMeanScheduled || followsScheduling(lastID)) return undefined
	if (text && (unsent?.command || unsent?.file)) return undefined
	const stored = lastOwnMessage()
	const wouldWait = pending.length > 0 || !state.online
	const isDisplayed = !state.page.newer && sight().onScreen.includes(stored?.seq || -1)
	const message = unsent ? {seq: 0, id: unsent.id} : wouldWait && isDisplayed && stored
	return message ? {...changeEntry(message, text), tabs: tabs.map(tab => tab.slice(line.length - text.length))} : undefined
}

/** @param {MessageRef} message */
export const findOwn = message => ownMessages().find(other => isSameMessage(message, other))

/**
 * changeEntry returns the entry that replaces the text of a message, or deletes the message if the text is empty.
 * @param {MessageRef} message
 * @param {string} text
 * @returns {Entry}
 */
export function changeEntry(message, text) {
	const seq = message.seq || findOwn(message)?.seq
	const line = [text ? '/edit' : '/delete', seq && '#' + seq, text].filter(Boolean).join(' ')
	const entry = {...newEntry(state, line), line, command: true, repeat: true, target: seq ? undefined : message.id}
	return text ? {...entry, shown: text} : entry
}

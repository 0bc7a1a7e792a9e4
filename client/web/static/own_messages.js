// The user's messages as they will be once the outbox is empty, so that an edit need not wait for the server.
/** @import {Entry, MessageRef, Question} from '../protocol.js' */
import {changeIn, laneOf, postsMessage, schedulesMessage} from './commands.js'
import {$, dialog, findAll} from './dom.js'
import {startsWithPaste} from './drafts.js'
import {changeOf, entryOf, hasFailed, pendingEntries} from './entries.js'
import {sight} from './intent.js'
import {newEntry} from './outbox.js'
import {state} from './state.js'
import {isUntransmitted} from './take_back.js'

/**
 * The versions are the stored text and those of the pending edits, any of which the next edit may find.
 * @typedef {MessageRef & {text: string, versions: string[], tabs?: string[], isInView: boolean}} OwnMessage
 */

/**
 * @param {MessageRef} a
 * @param {MessageRef} b
 */
export const isSameMessage = (a, b) => a.seq && b.seq ? a.seq === b.seq : !!a.id && a.id === b.id

/** @param {Entry} entry is displayed in the room or thread that has the input */
function isInView({thread, reply, also}) {
	return state.inThread ? reply?.seq === state.thread?.seq : !thread || !!also
}

/** @returns {OwnMessage[]} the editable messages of the room and of its open thread, each oldest first */
export function ownMessages() {
	const view = $(state.inThread ? 'thread-rows' : 'rows')
	/** @type {OwnMessage[]} */
	let messages = findAll($('chat'), 'div[data-seq] > .editable').map(message => {
		const {seq, sent: id} = message.parentElement?.dataset ?? {}
		const text = message.dataset.source ?? ''
		return {seq: Number(seq), id, text, versions: [text], isInView: view.contains(message)}
	})
	for (const entry of pendingEntries()) {
		const {id, text, tabs, command, file} = entry
		const unsent = {seq: 0, id, text: text.replace(/^\/\//, '/'), versions: [], tabs, isInView: isInView(entry)}
		if (command) messages = withChange(messages, entry)
		else if (text && !file) messages.push(unsent)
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
		const versions = [...new Set([...message.versions, change.text])]
		return change.text ? {...message, text: change.text, versions, tabs: command.tabs} : []
	})
}

/**
 * withReplaced adds to an edit what the user now sees of its message, so that it cannot undo an edit from another device.
 * @param {Entry} entry
 * @returns {Entry}
 */
export function withReplaced(entry) {
	const change = changeOf(entry)
	if (!change?.text) return entry
	const target = change.seq || entry.target ? {seq: change.seq, id: entry.target} : entry.lastOwn
	const message = target && findOwn(target)
	return {...entry, replaces: message?.versions, isUnseen: !message}
}

/** @returns {MessageRef | undefined} the user's last message in the room or thread that has the input */
export function lastOwnMessage() {
	const last = ownMessages().findLast(message => message.isInView)
	return last && {seq: last.seq, id: last.id}
}

/** previousEntry returns the entry of the user's previous Enter, if that is unsent and displayed in the view. */
export function previousEntry() {
	const entry = entryOf(state.written)
	return entry?.room === state.room && isInView(entry) ? entry : undefined
}

/** @param {Entry} entry that the user has just entered or confirmed */
export function noteSubmitted(entry) {
	const change = changeOf(entry)
	if (!change) state.written = entry.id
	else if (!change.text || entry.question) state.written = ''
	else if (change.seq) state.written = findOwn(change)?.id ?? ''
	else state.written = entry.target ?? entry.sight?.previous?.id ?? '' // The server asks about any other message.
}

/** lastUnsent returns the entry that /edit and /delete mean without a number, unless the last message is stored. */
function lastUnsent() {
	const pending = pendingEntries()
	const previous = previousEntry()
	const isDeleted = (/** @type {Entry} */ {id}) => pending.some(other => other.target === id && changeOf(other)?.text === '')
	const posts = (/** @type {Entry} */ entry) => !entry.command || (postsMessage(entry.text) && !/^\S+ +#\D/.test(entry.text))
	const isAttached = (/** @type {Entry} */ {id}) => pending.some(other => other.after === id)
	return [...pending, ...previous && hasFailed(previous) ? [previous] : []]
		.findLast(entry => posts(entry) && !entry.opens && isInView(entry) && !isDeleted(entry) && !isAttached(entry))
}

/**
 * impliedMessage returns the message of an /edit or /delete without a number, if the server could choose it only after a
 * wait. A text that starts with a digit may start with a number, which only the server can tell.
 * @param {string} line
 * @returns {MessageRef & {text: string} | undefined}
 */
export function impliedMessage(line) {
	const text = changeIn(line)?.text
	const isPlain = /^\/\S+( +[^\d# ]|$)/.test(line) && (!!text || !line.includes(' ')) && !startsWithPaste()
	const pending = pendingEntries()
	const followsUnresolved = pending.some(other => other.lastOwn && !other.line && laneOf(other.text) === 'text')
	if (text === undefined || !isPlain || followsUnresolved || state.failure) return undefined
	const previous = previousEntry()
	const cancelsScheduling = !text && !!previous && schedulesMessage(previous.text) && isUntransmitted(previous)
	const unsent = cancelsScheduling ? previous : lastUnsent()
	if (text && (unsent?.command || unsent?.file)) return undefined
	if (unsent) return {seq: 0, id: unsent.id, text: unsent.text || (unsent.files ?? '')}
	const wouldWait = pending.length > 0 || !state.online
	return wouldWait && !state.page.newer ? ownMessages().findLast(message => message.isInView) : undefined
}

/** @param {MessageRef} message is changed without a question, although the command does not name it */
export function isSureTarget({seq, id}) {
	return !!id && id === state.written && (!seq || sight().onScreen.includes(seq))
}

/**
 * questionAbout returns the question that confirms a change of a message.
 * @param {MessageRef & {text: string}} message
 * @param {string} line is an /edit or a /delete
 * @returns {Question}
 */
export function questionAbout({seq, id, text}, line) {
	const verb = changeIn(line)?.text ? 'Replace' : 'Delete'
	const excerpt = text.replace(/^([^]{31})[^]{2,}/u, '$1…')
	const options = [{label: verb + ' it', line, exact: true}, {label: 'Cancel', line: '', exact: false}]
	return {text: `${verb} your message “${excerpt}”?`, seq, options, message: {seq, id}}
}

/**
 * changeFor is like changeEntry, for an /edit or /delete that names no message.
 * @param {MessageRef} message
 * @param {string} line
 * @param {string[]} tabs are those of the line
 */
export function changeFor(message, line, tabs) {
	const text = changeIn(line)?.text ?? ''
	return {...changeEntry(message, text), tabs: tabs.map(tab => tab.slice(line.length - text.length))}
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
	return text ? withReplaced({...entry, shown: text}) : entry
}

// What the user does in a dialog, such as Send later, counts as an Enter too.
for (const type of ['click', 'submit']) {
	dialog.addEventListener(type, () => {
		state.written = ''
	}, true)
}

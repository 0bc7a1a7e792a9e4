// The user's messages as they will be once the outbox is empty, so that an edit need not wait for the server.
/** @import {Entry, MessageRef} from '../protocol.js' */
import {changeIn} from './commands.js'
import {$, findAll} from './dom.js'
import {pendingEntries} from './entries.js'
import {state} from './state.js'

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

/** @returns {OwnMessage[]} the editable messages of the room and of its open thread, each oldest first */
export function ownMessages() {
	const view = $(state.inThread ? 'thread-rows' : 'rows')
	/** @type {OwnMessage[]} */
	let messages = findAll($('chat'), 'div[data-seq] > .editable').map(message => {
		const {seq, sent: id} = message.parentElement?.dataset ?? {}
		return {seq: Number(seq), id, text: message.dataset.source ?? '', isInView: view.contains(message)}
	})
	for (const entry of pendingEntries()) {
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

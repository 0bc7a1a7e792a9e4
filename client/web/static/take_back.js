// A message that is posted and then deleted still notifies its readers with its text. This module changes the entries that
// have never left the browser instead. The server does the same for those that wait there; see state/take_back.go.
/** @import {Entry} from '../protocol.js' */
import {attachedTo, discardAttachments} from './attachments.js'
import {isSchedule, laneOf} from './commands.js'
import {captions, changeOf, entries, entryOf, transmitted, withEdit} from './entries.js'
import {meansLastMessage} from './entry_order.js'
import {showConfirmation} from './notices.js'
import {discard, failEntries, post} from './outbox.js'
import {save, trySave} from './storage.js'

/** @param {Entry | null} entry cannot be stored. In doubt, it was transmitted. */
export function isUntransmitted(entry) {
	if (entry?.failure) return entry.failure.startsWith('Not sent')
	return !!entry?.isNew && entry.sentBy === '' && !transmitted.has(entry.id)
}

/**
 * @param {string} id
 * @returns {(Entry | null)[]} an entry and its files, with null for one that is stored
 */
function withFiles(id) {
	const entry = entryOf(id)
	return entry?.after ? [entry, ...withFiles(entry.after)] : [entry]
}

/**
 * takeBack applies an edit or a deletion to its unsent message, and reports whether that was possible.
 * @param {Entry} change
 */
function takeBack(change) {
	const all = withFiles(change.target ?? '')
	const [message] = all
	if (!message || !all.every(isUntransmitted)) return false
	if (change.shown) {
		post(withEdit(message, change))
	} else {
		for (const entry of all) save('out.' + entry?.id, '')
		captions.delete(message.id)
		discardAttachments(attachedTo(message.id))
		discard(message.id)
		if (isSchedule(message.text)) showConfirmation('The message was discarded, and was not scheduled.')
	}
	// The storage has no transactions, so another tab may be sending the message right now. It then gets this event.
	trySave('taken', JSON.stringify(change))
	trySave('taken', '')
	return true
}

/**
 * failCommandsFor fails the commands that meant a deleted poll or reply, or they would act on an older message. For other
 * messages the server does that; see Sight.unsent.
 * @param {Entry} change
 */
function failCommandsFor(change) {
	const message = entryOf(change.target ?? '')
	if (!message?.command || change.shown) return
	const meansIt = (/** @type {Entry} */ other) =>
		other.room === message.room && other.at > message.at && !!other.isNew && meansLastMessage(other)
	failEntries({room: message.room, label: message.label ?? ''}, meansIt, 'Not sent: you have deleted its message.')
}

/**
 * postCommand is like post, but first takes back what the command makes pointless.
 * @param {Entry} entry
 */
export function postCommand(entry) {
	if (entry.question || entry.failure) return post(entry)
	failCommandsFor(entry)
	if (takeBack(entry)) return
	const waiting = entries().filter(other => other.room === entry.room && !other.failure && isUntransmitted(other))
	const last = waiting.at(-1)
	if (laneOf(entry.text) === 'reaction' && last?.text === entry.text && last.reply?.seq === entry.reply?.seq) {
		return discard(last.id) // The two toggles cancel each other.
	}
	const seq = changeOf(entry)?.seq
	const isReplaced = (/** @type {Entry} */ other) => seq ? changeOf(other)?.seq === seq : !!entry.target && other.target === entry.target
	for (const edit of waiting.filter(other => changeOf(other)?.text && isReplaced(other))) save('out.' + edit.id, '')
	post(entry)
}

addEventListener('storage', ({key, newValue}) => {
	if (key !== 'px.taken' || !newValue) return
	/** @type {Entry} */
	const change = JSON.parse(newValue)
	if (transmitted.has(change.target ?? '')) post(change) // The other tab has lost the race.
})

// The server orders the actions that it has resolved; see state/pending/actions.go. This module decides only which
// entries must stay in the page for now, because an earlier one has yet to get that far, or is in another tab's session.
/** @import {Entry} from '../protocol.js' */
import {carriesText, changeIn, hasText, laneOf, mayMeanLastMessage, postsElsewhere} from './commands.js'
import {captions, changeOf, entries, entryOf, isHeld} from './entries.js'
import {placeholderFor} from './state.js'

/** @param {Entry} entry may need an upload, a completion, a lookup or an answer */
export function mayWait(entry) {
	if (captions.has(entry.id)) return true
	const isUnresolved = !!entry.sight || !!entry.linked || !!entry.target || !!entry.tabs?.length || isRemoval(entry)
	return !entry.failure && !entry.opens && isUnresolved
}

/** @param {Entry} entry will be sent in its room, but this page's session does not have it, and so cannot keep its order */
function isOutsideSession(entry) {
	const hasRoom = !entry.opens || !!entry.opened
	return !entry.failure && hasRoom && (!!entry.isNew || !isHeld(entry))
}

/** @param {Entry} entry removes a member of a private room, who must not see the text that follows */
export const isRemoval = ({command, room, text}) => !!command && room.includes('~') && text.startsWith('/ban ')

/**
 * mayReveal reports whether an entry may be for the room of a removal. Only the server can tell which room a line names.
 * @param {Entry} entry
 * @param {Entry} removal
 */
export function mayReveal({room, command, text}, removal) {
	return room === removal.room || (!!command && postsElsewhere(text))
}

/**
 * hasUnplacedText reports whether an entry is opening a room for which there is text. That may turn out to be any room.
 * @param {Entry} entry
 */
function hasUnplacedText(entry) {
	if (!entry.opens || entry.opened || !isHeld(entry) || entry.failure) return false
	return hasText(entry.text) || entries().some(other => other.room === placeholderFor(entry.id))
}

/** @param {Entry} entry is a command whose message the server chooses once the room's earlier entries are stored */
export const meansLastMessage = entry => !!entry.sight && mayMeanLastMessage(entry.line || entry.text)

/** @param {Entry} entry is for a message whose number the page does not know */
export const lacksNumber = entry => !!entry.target || meansLastMessage(entry)

/** @param {Entry} entry whose lane is returned, if it need not keep its order with messages */
export function freeLaneOf(entry) {
	if (!entry.command || meansLastMessage(entry)) return ''
	return entry.text.startsWith('/schedule cancel ') ? 'cancellation' : laneOf(entry.text).replace('room', '')
}

/**
 * waitsFor reports whether an entry must not overtake an earlier one of its room.
 * @param {Entry} entry
 * @param {Entry} earlier
 */
function waitsFor(entry, earlier) {
	const lane = freeLaneOf(entry)
	const earlierLane = earlier.command ? laneOf(earlier.text) : ''
	const hasOrder = !entry.command || carriesText(entry.text) || !!laneOf(entry.text)
	const isWaiting = mayWait(earlier) || (hasOrder && isOutsideSession(earlier))
	if (!lane) {
		const mayBeTarget = lacksNumber(entry) && !earlier.failure
		const canPass = ['text', 'reaction'].includes(freeLaneOf(earlier)) && !earlier.question
		return mayBeTarget || (isWaiting && !canPass)
	}
	if (!isWaiting) return false
	if (earlier.text === '/unarchive' || (isRemoval(earlier) && changeIn(entry.text)?.text)) return true
	const isSameMessage = entry.target === earlier.target && changeOf(entry)?.seq === changeOf(earlier)?.seq
	return lane === earlierLane && (lane !== 'text' || isSameMessage || meansLastMessage(earlier))
}

/** @param {Entry} entry must wait for an earlier one */
export function isBehind(entry) {
	if (!entry.isNew || (entry.opens && !lacksNumber(entry))) return false
	const target = entry.command && entry.target ? entryOf(entry.target) : null
	if (target && isOutsideSession(target)) return true
	return entries().filter(other => other.at < entry.at).some(other => {
		const sharesRoom = isRemoval(other) ? mayReveal(entry, other) : other.room === entry.room
		return (sharesRoom && waitsFor(entry, other)) || (hasUnplacedText(other) && !freeLaneOf(entry))
	})
}

// Sending a failed entry again, or returning it to the input for a correction.
/** @import {Entry} from '../protocol.js' */
import {attachedTo, postWithFiles, recallAttachments} from './attachments.js'
import {input} from './dom.js'
import {context, isEmptyDraft, noteRestored, saveDraft, setContext} from './drafts.js'
import {changeOf, entryOf} from './entries.js'
import {describe} from './intent.js'
import {closeThread, openThread, writeIn} from './navigation.js'
import {showNotice} from './notices.js'
import {discard} from './outbox.js'
import {findOwn, withReplaced} from './own_messages.js'
import {state} from './state.js'
import {alsoInRoom, threadCoversRoom} from './thread.js'

/** @param {Entry} entry a command that returns to the input. It may have been a reply, as /schedule can be. */
function restoreReply({reply, thread, also}) {
	if (thread) alsoInRoom.checked ||= !!also
	else if (reply?.seq) setContext({reply})
}

/**
 * offerCorrection puts a rejected command back into the input, unless the user has moved on.
 * @param {Entry} entry
 */
export function offerCorrection(entry) {
	const isFromButton = !!entry.line && !entry.sight
	const isHere = entry.room === state.room && !!entry.thread === state.inThread
	if (!entry.command || isFromButton || !isHere || input.value || context.edit) return false
	restoreReply(entry)
	input.value = entry.text
	noteRestored(entry)
	saveDraft()
	describe()
	return true
}

/** @param {string} id of a failed entry */
export function retryEntry(id) {
	const entry = entryOf(id)
	if (entry?.files && !attachedTo(id).length) recallEntry(id)
	else if (entry) postWithFiles(withReplaced({...entry, failure: '', retriedAt: Date.now()}), attachedTo(id))
}

/** @param {Entry} entry of the chosen room moves the input to the thread in which it was written, or else to the room */
function returnToPlace({thread, reply, also}) {
	if (!thread || !reply) return threadCoversRoom() ? closeThread() : writeIn(false)
	if (reply.seq === state.thread?.seq) writeIn(true)
	else openThread(reply)
	alsoInRoom.checked ||= !!also
}

/** @param {Entry} entry of the chosen room. An edit stays one while its message is there, or Enter would post its text. */
function reopenEdit(entry) {
	const change = entry.shown ? changeOf(entry) : undefined
	const message = change && findOwn({seq: change.seq, id: entry.target})
	if (message) setContext({edit: {seq: message.seq, id: message.id, text: '', replaces: message.versions}})
}

/** The input after the last recallEntry, and what that text was written for. */
let recalled = {text: '', target: ''}

/** @param {string} id of a failed entry, which becomes the draft. It joins only text that had the same target. */
export function recallEntry(id) {
	const entry = entryOf(id)
	if (!entry) return
	if (entry.room === state.room && (entry.thread || state.inThread)) returnToPlace(entry)
	const target = entry.command ? id : `${entry.room}/${entry.reply?.seq}`
	const continues = recalled.target === target && recalled.text === input.value
	if (!isEmptyDraft() && !continues) return showNotice('Send or delete your draft first.')
	if (entry.files && !attachedTo(id).length) showNotice(`Attach ${entry.files} again.`)
	const isElsewhere = entry.room !== state.room && !entry.opens // A message's number must not move to another room.
	const text = entry.command && isElsewhere ? entry.text.replace(/^\S+ +#\d+ */, '') : entry.text
	if (entry.command && entry.room === state.room) {
		restoreReply(entry)
		reopenEdit(entry)
	}
	input.value = [input.value, entry.shown ?? text].filter(Boolean).join('\n')
	recalled = {text: input.value, target}
	if (!continues) noteRestored(entry)
	recallAttachments(id)
	saveDraft()
	describe()
	discard(id)
}

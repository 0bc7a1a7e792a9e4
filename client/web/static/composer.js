// Sending what the user has written.
/** @import {Entry, Reply} from '../protocol.js' */
import {hasAttachments, sendAttachments} from './attachments.js'
import {isCommand, isIncomplete, isRepeatable, needsNoRoom, placeIn} from './commands.js'
import {handleCompletionKey, hideCompletions} from './completions.js'
import {cancel, openWith} from './destination.js'
import {$, closest, input, touch} from './dom.js'
import {clearDraft, context, saveDraft, setContext} from './drafts.js'
import {isInCodeBlock} from './formatting.js'
import {describe, describedLine, handleIntentKey, sight} from './intent.js'
import {choose} from './navigation.js'
import {showNotice} from './notices.js'
import {answer, discard, entryOf, holdBack, newEntry, notOpened, onAnswer, post, retry, run} from './outbox.js'
import {closePanel} from './panels.js'
import {hideToolbar, messageOf, textOf} from './rows.js'
import {goToEnd, scrollByPages} from './scroll.js'
import {isPlaceholder, state} from './state.js'
import {alsoInRoom, closeThread, showThreadEnd, threadCoversRoom, writeIn} from './thread.js'

/** The server closes the connection for a larger action. */
const maxActionBytes = 1e6

/**
 * entryFor returns the outbox entry for a text in the composer.
 * @param {string} text
 * @returns {Entry}
 */
function entryFor(text) {
	const {edit, reply} = context
	if (edit) {
		const line = `/edit #${edit.seq} ${text}`
		return {...newEntry(state, line), line, command: true, repeat: true, shown: text}
	}
	/** @type {Entry} */
	const entry = {...newEntry(state, text), reply, linked: state.linked.seq}
	if (isCommand(text)) Object.assign(entry, {command: true, repeat: isRepeatable(text), sight: sight(), line: describedLine(text)})
	if (state.failure && !placeIn(text)) entry.failure = notOpened
	if (!state.inThread || !state.thread) return entry
	const root = draftRoot?.seq === state.thread.seq ? draftRoot : withTime(state.thread)
	return {...entry, reply: root, thread: true, also: alsoInRoom.checked}
}

/** @type {Reply | null} the thread's first message, as it was displayed when the user began the draft */
let draftRoot = null

/** @param {Reply} message is displayed. Its time lets the server notice if a restore has lost it. */
const withTime = message => ({...message, time: Number(messageOf(message.seq)?.dataset.t ?? 0)})

function noteDraftRoot() {
	if (!input.value || !state.inThread || !state.thread) draftRoot = null
	else if (draftRoot?.seq !== state.thread.seq) draftRoot = withTime(state.thread)
}

function submit() {
	const text = input.value.trimEnd()
	const entry = entryFor(text)
	const withFiles = !entry.command && !state.failure && hasAttachments()
	if (!text && !withFiles) return
	if (new Blob([JSON.stringify(entry)]).size > maxActionBytes) return showNotice('Not sent: the message is too long (limit 256 KiB).')
	if (!context.edit && isIncomplete(text)) return run(text, state.origin) // It stays in the input, and the server explains why.
	hideCompletions()
	try {
		if (placeIn(entry.text)) return openWith(entry, clearDraft)
		if (isPlaceholder(state.room) && needsNoRoom(text)) run(text, state.origin)
		else if (!withFiles) post(entry)
		else if (text) holdBack(entry)
	} catch {
		return showNotice('Not sent: the browser has no space to keep the message.')
	}
	if (withFiles) sendAttachments(entry)
	clearDraft()
	draftRoot = null
	describe()
	if (!entry.command) alsoInRoom.checked = false
	if (entry.thread) showThreadEnd()
	else if (!entry.command) goToEnd()
}

/**
 * offerCorrection puts a rejected command back into the input, unless the user has moved on.
 * @param {Entry} entry
 */
export function offerCorrection(entry) {
	if (!entry.command || entry.shown || entry.room !== state.room || !!entry.thread !== state.inThread || input.value || context.edit) return false
	input.value = entry.text
	saveDraft()
	describe()
	return true
}

/** @param {string} id of a failed entry. If its room did not open, the user decides where its text goes. */
export function retryEntry(id) {
	const entry = entryOf(id)
	if (!entry || !isPlaceholder(entry.room)) return retry(id)
	if (context.edit) setContext({})
	const texts = isCommand(entry.text) ? [entry.text, input.value] : [input.value, entry.text]
	input.value = texts.filter(Boolean).join('\n')
	saveDraft()
	describe()
	discard(id)
}

onAnswer((entry, option) => {
	if (!option.line) {
		cancel(entry)
		if (!entry.opens) offerCorrection(entry)
	} else if (placeIn(option.line) && !option.exact && !entry.opens) {
		discard(entry.id)
		openWith(newEntry(state, option.line))
	} else {
		answer(entry, option)
	}
})

/** @param {number} seq */
export function startReply(seq) {
	const message = messageOf(seq)
	if (!message) return
	if (threadCoversRoom() || message.closest('#thread')) return replyInThread(message.dataset.user ?? '')
	writeIn(false, false)
	setContext({reply: withTime({user: message.dataset.user ?? '', seq})}, textOf(message))
	focusInput()
}

/** @param {string} user is mentioned, because all replies in a thread answer its first message */
function replyInThread(user) {
	writeIn(true, false)
	const mention = `@${user} `
	if (user !== state.page.user && !input.value.includes(mention)) input.value = mention + input.value
	saveDraft()
	focusInput()
}

/** @param {number} seq */
export function startEdit(seq) {
	const text = messageOf(seq)?.dataset.source
	if (text === undefined) return
	const isOnlyInThread = threadCoversRoom() || !!messageOf(seq)?.closest('#thread')
	const hasThreadFocus = !!closest(document.activeElement, '#thread') && !!$('thread-rows').querySelector(`[data-seq="${seq}"]`)
	writeIn(isOnlyInThread || hasThreadFocus, false)
	setContext({edit: {seq, text}})
	focusInput()
}

function focusInput() {
	closePanel()
	hideToolbar()
	input.focus()
}

input.addEventListener('input', saveDraft)
input.addEventListener('input', noteDraftRoot)
input.addEventListener('keydown', e => {
	if (e.isComposing || e.keyCode === 229 || e.altKey) return // 229: an input method is composing a word
	if (e.key === 'Escape' && e.shiftKey) return // See keyboard.js.
	if (handleCompletionKey(e) || handleIntentKey(e)) return e.preventDefault()
	const enterSends = e.ctrlKey || e.metaKey || !touch.matches && !isInCodeBlock()
	if (e.key === 'Escape' && (context.reply || context.edit)) setContext({})
	else if (e.key === 'Escape' && state.failure) choose(state.origin)
	else if (e.key === 'Escape' && state.thread) closeThread()
	else if (e.key === 'Escape') goToEnd()
	else if (e.key === 'Enter' && !e.shiftKey && enterSends) submit()
	else if (e.key === 'PageUp' || e.key === 'PageDown') scrollByPages(e.key === 'PageUp' ? -1 : 1)
	else return
	e.preventDefault()
})
$('composer').addEventListener('submit', e => {
	e.preventDefault()
	submit()
})
$('send').addEventListener('pointerdown', e => e.preventDefault()) // keeps a phone's keyboard open

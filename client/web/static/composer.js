// Sending what the user has written.
/** @import {Entry, Reply} from '../protocol.js' */
import {attachedElsewhere, attachedIn, attachedTo, postWithFiles, recallAttachments, showAttachments} from './attachments.js'
import {carriesText, escapePaste, isCommand, isIncomplete, isRepeatable, mayMeanLastMessage, mayOpenDialog, needsNoRoom, placeIn} from './commands.js'
import {handleCompletionKey, hideCompletions} from './completions.js'
import {ask} from './connection.js'
import {cancel, hasFinalRows, openWith} from './destination.js'
import {$, closest, input, touch} from './dom.js'
import {clearDraft, context, isEmptyDraft, saveDraft, setContext, startsWithPaste} from './drafts.js'
import {isConverting, isInCodeBlock} from './formatting.js'
import {describe, describedLine, handleIntentKey, sight} from './intent.js'
import {choose, closeThread, writeIn} from './navigation.js'
import {showNotice} from './notices.js'
import {answer, discard, entryOf, newEntry, notOpened, onAnswer, post, run} from './outbox.js'
import {closePanel} from './panels.js'
import {hideToolbar, messageOf, textOf} from './rows.js'
import {goToEnd, scrollByPages} from './scroll.js'
import {isPlaceholder, state, targetOf} from './state.js'
import {alsoInRoom, showThreadEnd, threadCoversRoom} from './thread.js'
import {deferNextKeys, defers, defersEvenOffline} from './type_ahead.js'

/** The server closes the connection for a larger action. */
const maxActionBytes = 1e6

/**
 * entryFor returns the outbox entry for a text in the composer.
 * @param {string} text
 * @returns {Entry}
 */
function entryFor(text) {
	const {edit, reply} = context
	if (edit && !state.failure) {
		if (!text) return {...newEntry(state, ''), command: true, question: askToDelete(edit.seq)}
		return editEntry(edit.seq, text)
	}
	/** @type {Entry} */
	const entry = {...newEntry(state, text), ...targetOf(), reply}
	if (isCommand(text)) Object.assign(entry, {command: true, repeat: isRepeatable(text), sight: sight(), line: describedLine(text)})
	if (state.failure && !placeIn(text)) entry.failure = notOpened
	if (!state.inThread || !state.thread) return entry
	const root = draftRoot?.seq === state.thread.seq ? draftRoot : withTime(state.thread)
	return {...entry, reply: root, also: alsoInRoom.checked}
}

/**
 * @param {number} seq of the message whose text is replaced
 * @param {string} text
 * @returns {Entry}
 */
function editEntry(seq, text) {
	const line = `/edit #${seq} ${text}`
	return {...newEntry(state, line), line, command: true, repeat: true, shown: text}
}

/** keepOpenEdit lists a changed edit as not sent, before a reply or another edit replaces it. */
function keepOpenEdit() {
	const {seq = 0, text = ''} = context.edit ?? {}
	const isChanged = !!text.trim() && text !== messageOf(seq)?.dataset.source
	if (isChanged) post({...editEntry(seq, text), failure: 'This edit was not saved.'})
}

/** @param {number} seq of a message whose edit the user has emptied */
function askToDelete(seq) {
	const options = [{label: 'Delete it', line: '/delete #' + seq, exact: true}, {label: 'Keep it', line: '', exact: false}]
	return {text: 'Delete this message for everyone?', seq, options}
}

/** @type {Reply | null} the thread's first message, as it was displayed when the user began the draft */
let draftRoot = null

/** @param {Reply} message is displayed. Its time lets the server notice if a restore has lost it. */
const withTime = message => ({...message, time: Number(messageOf(message.seq)?.dataset.t ?? 0)})

function noteDraftRoot() {
	if (!input.value || !state.inThread || !state.thread?.user) draftRoot = null
	else if (draftRoot?.seq !== state.thread.seq) draftRoot = withTime(state.thread)
}

function submit() {
	const isPasted = startsWithPaste() && !context.edit
	const text = isPasted ? escapePaste(input.value.trimEnd()) : input.value.trimEnd()
	const entry = entryFor(text)
	const files = entry.command ? [] : attachedIn()
	if (!text && !files.length && !entry.question) return
	if (!context.edit && attachedIn().length && carriesText(text)) {
		return showNotice('Not sent: a command cannot send files. Remove them, and attach them where they should go.')
	}
	if (!entry.command && attachedElsewhere().length) return showNotice('Not sent: send it in the tab that has its files, or remove them.')
	if (new Blob([JSON.stringify(entry)]).size > maxActionBytes) return showNotice('Not sent: the message is too long (limit 256 KiB).')
	// An incomplete command stays in the input, and the server explains why.
	if (!context.edit && !isPasted && isIncomplete(text)) return run(text, state.origin)
	hideCompletions()
	try {
		if (placeIn(entry.text)) return openWith(entry, clearDraft)
		if (isPlaceholder(state.room) && needsNoRoom(text) && !isPasted) run(text, state.origin)
		else postWithFiles(entry, files)
	} catch {
		return showNotice('Not sent: the browser has no space to keep the message.')
	}
	clearDraft()
	showAttachments()
	draftRoot = null
	describe()
	if (!entry.command) alsoInRoom.checked = false
	if (entry.thread) showThreadEnd()
	else if (!entry.command) goToEnd()
	if (entry.command && mayOpenDialog(entry.text)) {
		ask({do: 'ping'})
		deferNextKeys()
	}
}

/**
 * offerCorrection puts a rejected command back into the input, unless the user has moved on.
 * @param {Entry} entry
 */
export function offerCorrection(entry) {
	const isFromButton = !!entry.line && !entry.sight
	const isHere = entry.room === state.room && !!entry.thread === state.inThread
	if (!entry.command || isFromButton || !isHere || input.value || context.edit) return false
	input.value = entry.text
	saveDraft()
	describe()
	return true
}

/** @param {string} id of a failed entry */
export function retryEntry(id) {
	const entry = entryOf(id)
	if (entry?.files && !attachedTo(id).length) recallEntry(id)
	else if (entry) postWithFiles({...entry, failure: ''}, attachedTo(id))
}

/** The input after the last recallEntry, and what that text was written for. */
let recalled = {text: '', target: ''}

/** @param {string} id of a failed entry, which becomes the draft. It joins only text that had the same target. */
export function recallEntry(id) {
	const entry = entryOf(id)
	if (!entry) return
	const target = entry.command ? id : `${entry.room}/${entry.reply?.seq}`
	const continues = recalled.target === target && recalled.text === input.value
	if (!isEmptyDraft() && !continues) return showNotice('Send or delete your draft first.')
	if (entry.files && !attachedTo(id).length) showNotice(`Attach ${entry.files} again.`)
	input.value = [input.value, entry.shown ?? entry.text].filter(Boolean).join('\n')
	recalled = {text: input.value, target}
	recallAttachments(id)
	saveDraft()
	describe()
	discard(id)
}

onAnswer((entry, option) => {
	if (!option.line) {
		if (!entry.opens && offerCorrection(entry)) discard(entry.id)
		else cancel(entry)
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
	keepOpenEdit()
	setContext({reply: withTime({user: message.dataset.user ?? '', seq})}, textOf(message))
	focusInput()
}

/** @param {string} user is mentioned, because all replies in a thread answer its first message */
function replyInThread(user) {
	writeIn(true, false)
	keepOpenEdit()
	setContext({})
	const mention = `@${user} `
	if (user !== state.page.user && !input.value.includes(mention)) input.value = mention + input.value
	saveDraft()
	focusInput()
}

/** @param {number} seq of a message, which may have been deleted. The result tells whether the edit has begun. */
export function startEdit(seq) {
	const text = messageOf(seq)?.dataset.source
	if (text === undefined) return false
	const isOnlyInThread = threadCoversRoom() || !!messageOf(seq)?.closest('#thread')
	const hasThreadFocus = !!closest(document.activeElement, '#thread') && !!$('thread-rows').querySelector(`[data-seq="${seq}"]`)
	writeIn(isOnlyInThread || hasThreadFocus, false)
	if (context.edit?.seq !== seq) {
		keepOpenEdit()
		setContext({edit: {seq, text}})
	}
	focusInput()
	return true
}

function focusInput() {
	closePanel()
	hideToolbar()
	input.focus()
}

/** @param {Event} e would send the input. It waits for the conversion of a paste, or for the message that a command may mean. */
function defersSending(e) {
	if (defers(e, () => !isConverting(), true)) return true
	return !context.edit && mayMeanLastMessage(input.value) && defersEvenOffline(e, hasFinalRows)
}

input.addEventListener('input', saveDraft)
input.addEventListener('input', noteDraftRoot)
input.addEventListener('keydown', e => {
	if (e.isComposing || e.keyCode === 229 || e.altKey) return // 229: an input method is composing a word
	if (e.key === 'Escape' && e.shiftKey) return // See keyboard.js.
	if (e.key === 'Enter' && defersSending(e)) return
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
$('send').addEventListener('click', defersSending)
$('send').addEventListener('pointerdown', e => e.preventDefault()) // keeps a phone's keyboard open

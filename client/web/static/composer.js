// Sending what the user has written.
/** @import {Entry} from '../protocol.js' */
import {hasAttachments, sendAttachments} from './attachments.js'
import {handleCompletionKey, hideCompletions} from './completions.js'
import {$, closest, input, touch} from './dom.js'
import {clearDraft, context, saveDraft, setContext} from './drafts.js'
import {isInCodeBlock} from './formatting.js'
import {opensRoom, openWith} from './navigation.js'
import {showNotice} from './notices.js'
import {holdBack, newEntry, post} from './outbox.js'
import {closePanel} from './panels.js'
import {hideToolbar, messageOf, textOf} from './rows.js'
import {goToEnd, scrollByPages} from './scroll.js'
import {state} from './state.js'
import {alsoInRoom, closeThread, showThreadEnd, threadCoversRoom, writeIn} from './thread.js'

/** The server closes the connection for a larger action. */
const maxActionBytes = 1e6

/**
 * isCommand reports whether a text may be a slash command. "//text", "/me" and paths are messages.
 * @param {string} text
 */
const isCommand = text => /^\/(?!me )[^\s/]+(\s|$)/.test(text)

/**
 * entryFor returns the outbox entry for a text in the composer.
 * @param {string} text
 * @returns {Entry}
 */
function entryFor(text) {
	const {edit, reply} = context
	if (edit) return {...newEntry(state, `/edit #${edit.seq} ${text}`), command: true, repeat: true, shown: text}
	const entry = {...newEntry(state, text), command: isCommand(text), reply}
	return state.inThread && state.thread ? {...entry, reply: state.thread, thread: true, also: alsoInRoom.checked} : entry
}

function submit() {
	const text = input.value.trimEnd()
	const entry = entryFor(text)
	const withFiles = !entry.command && hasAttachments()
	if (!text && !withFiles) return
	if (new Blob([JSON.stringify(entry)]).size > maxActionBytes) return showNotice('Not sent: the message is too long.')
	if (state.doubtful && !entry.command) {
		state.doubtful = false
		return showNotice(`Not sent yet, because you are now in ${state.label}. Send again to post here.`)
	}
	hideCompletions()
	try {
		if (opensRoom(entry.text)) return openWith(entry, clearDraft)
		if (!withFiles) post(entry)
		else if (text) holdBack(entry)
	} catch {
		return showNotice('Not sent: the browser has no space to keep the message.')
	}
	if (withFiles) sendAttachments(entry)
	clearDraft()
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
	return true
}

/** @param {number} seq */
export function startReply(seq) {
	const message = messageOf(seq)
	if (!message) return
	if (threadCoversRoom() || message.closest('#thread')) return replyInThread(message.dataset.user ?? '')
	writeIn(false, false)
	setContext({reply: {user: message.dataset.user ?? '', seq}}, textOf(message))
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
input.addEventListener('keydown', e => {
	if (e.isComposing || e.keyCode === 229 || e.altKey) return // 229: an input method is composing a word
	if (e.key === 'Escape' && e.shiftKey) return // See keyboard.js.
	if (handleCompletionKey(e)) return e.preventDefault()
	const enterSends = e.ctrlKey || e.metaKey || !touch.matches && !isInCodeBlock()
	if (e.key === 'Escape' && (context.reply || context.edit)) setContext({})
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

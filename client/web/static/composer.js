// Sending what the user has written.
/** @import {Entry, MessageRef, Reply} from '../protocol.js' */
import {attachedElsewhere, attachedIn, postWithFiles, showAttachments} from './attachments.js'
import {
	carriesText, escapePaste, hasText, isCommand, isIncomplete, isRepeatable, mayMeanLastMessage, needsNoRoom, panelIn, placeIn,
} from './commands.js'
import {handleCompletionKey, hideCompletions} from './completions.js'
import {cancel, openWith} from './destination.js'
import {$, closest, input, touch} from './dom.js'
import {asRetry, clearDraft, context, saveDraft, setContext, startsWithPaste} from './drafts.js'
import {keepTabs, onExactWord} from './early_tabs.js'
import {offerCorrection, recallEntry} from './failed_entries.js'
import {isConverting, isInCodeBlock} from './formatting.js'
import {describe, describedLine, handleIntentKey, hasRows, sight} from './intent.js'
import {choose, closeThread, writeIn} from './navigation.js'
import {showNotice} from './notices.js'
import {answer, discard, failEntries, newEntry, notOpened, onAnswer, post, questions, run} from './outbox.js'
import {
	changeEntry, changeFor, findOwn, impliedMessage, isSameMessage, isSureTarget, lastOwnMessage, noteSubmitted, previousEntry,
	questionAbout, withReplaced,
} from './own_messages.js'
import {closePanel, openPanel} from './panels.js'
import {showPosted} from './posted.js'
import {hideToolbar, messageOf, textOf} from './rows.js'
import {goToEnd, scrollByPages} from './scroll.js'
import {isPlaceholder, placeholderFor, state, targetOf} from './state.js'
import {postCommand} from './take_back.js'
import {alsoInRoom, threadCoversRoom} from './thread.js'
import {defers} from './type_ahead.js'

/** The server closes the connection for a larger action. */
const maxActionBytes = 1e6

/**
 * entryFor returns the outbox entry for a text in the composer.
 * @param {string} text
 * @returns {Entry}
 */
export function entryFor(text) {
	const {edit, reply} = context
	const tabs = keepTabs()
	if (edit && !state.failure) return text ? {...editEntry(edit, text), tabs} : askToDelete(edit)
	const implied = impliedMessage(text)
	if (implied && isSureTarget(implied)) return changeFor(implied, text, tabs)
	/** @type {Entry} */
	const entry = {...newEntry(state, text), ...targetOf(), reply, tabs, ...asRetry(text)}
	if (!isCommand(text)) entry.target = reply?.id
	if (isCommand(text)) Object.assign(entry, {command: true, repeat: isRepeatable(text), sight: sight()})
	if (implied) entry.question = questionAbout(implied, text)
	else if (entry.command) entry.line = tabs.length ? '' : describedLine(text)
	if (mayMeanLastMessage(text)) entry.lastOwn = lastOwnMessage()
	if (state.failure && !placeIn(text)) entry.failure = notOpened
	if (!state.inThread || !state.thread) return withReplaced(entry)
	const root = draftRoot?.seq === state.thread.seq ? draftRoot : withTime(state.thread)
	return withReplaced({...entry, reply: root, also: alsoInRoom.checked})
}

/**
 * editEntry returns the entry of the open edit, which replaces only what the user saw when it began.
 * @param {MessageRef & {replaces?: string[]}} edit
 * @param {string} text
 */
function editEntry(edit, text) {
	const entry = changeEntry(edit, text)
	return edit.replaces ? {...entry, replaces: edit.replaces, isUnseen: false} : entry
}

/** keepOpenEdit lists a changed edit as not sent, before a reply or another edit replaces it. */
function keepOpenEdit() {
	const {edit} = context
	if (!edit?.text.trim() || edit.text === findOwn(edit)?.text) return
	post({...changeEntry(edit, edit.text), failure: 'This edit was not saved.'})
}

/** @param {MessageRef} message whose edit the user has emptied */
function askToDelete(message) {
	const entry = changeEntry(message, '')
	const options = [{label: 'Delete it', line: entry.text, exact: true}, {label: 'Keep it', line: '', exact: false}]
	const question = {text: 'Delete this message for everyone?', seq: message.seq, options, message}
	return {...entry, text: '', line: '', question}
}

/** @type {Reply | null} the thread's first message, as it was displayed when the user began the draft */
let draftRoot = null

/** @param {Reply} message is displayed. Its time lets the server notice if a restore has lost it. */
const withTime = message => ({...message, time: Number(messageOf(message.seq)?.dataset.t ?? 0)})

function noteDraftRoot() {
	if (!input.value || !state.inThread || !state.thread?.user) draftRoot = null
	else if (draftRoot?.seq !== state.thread.seq) draftRoot = withTime(state.thread)
}

/**
 * submitUnlessAsked keeps a text in the input while a question is open, because it may be a reply such as "y".
 * chat.Input.AwaitsAnswer has the same rule for the terminal.
 * @param {Event} e is not trusted if type_ahead.js replays it, and then precedes the question
 */
function submitUnlessAsked(e) {
	const text = input.value.trim()
	const mayBeReply = !!text && (!needsNoRoom(text) || hasText(text))
	if (mayBeReply && e.isTrusted && questions().length) showNotice('Not sent: answer the question first, by choosing one of its options.')
	else submit()
}

function submit() {
	const isPasted = startsWithPaste() && !context.edit
	const text = isPasted ? escapePaste(input.value.trimEnd()) : input.value.trimEnd()
	const entry = entryFor(text)
	const files = entry.command ? [] : attachedIn()
	if (!text && !files.length && !entry.question) return
	state.written = ''
	if (!context.edit && attachedIn().length && carriesText(text)) {
		return showNotice('Not sent: a command cannot send files. Remove them, and attach them where they should go.')
	}
	if (!entry.command && attachedElsewhere().length) return showNotice('Not sent: send it in the tab that has its files, or remove them.')
	if (new Blob([JSON.stringify(entry)]).size > maxActionBytes) return showNotice('Not sent: the message is too long (limit 256 KiB).')
	// An incomplete command stays in the input, and the server explains why.
	if (!context.edit && !isPasted && isIncomplete(text)) return run(text, state.origin)
	hideCompletions()
	const panel = !isPasted && panelIn(entry.text)
	if (panel) {
		clearDraft()
		describe()
		return openPanel(panel.name, panel)
	}
	try {
		if (placeIn(entry.text)) {
			openWith(entry, clearDraft)
			return noteSubmitted(entry)
		}
		if (isPlaceholder(state.room) && needsNoRoom(text) && !isPasted) run(text, state.origin)
		else if (entry.command) postCommand(entry)
		else postWithFiles(entry, files)
	} catch {
		return showNotice('Not sent: the browser has no space to keep the message.')
	}
	clearDraft()
	showAttachments()
	draftRoot = null
	describe()
	if (!entry.command || carriesText(text)) alsoInRoom.checked = false
	noteSubmitted(entry)
	showPosted(entry)
}

onAnswer((entry, option) => {
	const message = entry.question?.message // The options cannot name it, because it may have no number yet.
	if (!option.exact && isIncomplete(entry.text.trim())) { // An unknown command may have meant another room.
		const isBehind = (/** @type {Entry} */ other) => other.room === entry.room && other.at > entry.at && !!other.isNew
		failEntries(state, isBehind, 'Not sent: it followed an unknown command.')
	}
	if (!option.line) {
		if (!entry.opens && offerCorrection(entry)) discard(entry.id)
		else cancel(entry)
	} else if (placeIn(option.line) && !option.exact && !entry.opens) {
		discard(entry.id)
		openWith(newEntry(state, option.line))
	} else if (message) {
		const change = {...changeFor(message, entry.text, entry.tabs ?? []), at: entry.at}
		postCommand(change)
		discard(entry.id)
		noteSubmitted(change)
	} else {
		answer(withReplaced({...entry, line: option.line}), option)
		noteSubmitted({...entry, question: undefined, line: option.line})
	}
})

onExactWord((text, entry) => {
	if (!entry) {
		const rest = input.value.slice(text.length + 1)
		const tabs = keepTabs().filter(tab => tab.length > text.length).map(tab => tab.slice(text.length + 1))
		input.value = text + ' '
		submit()
		input.value += rest
		keepTabs(tabs)
		return void input.dispatchEvent(new Event('input'))
	}
	const typed = entry.shown ?? entry.text
	const first = entry.text.slice(0, -typed.length) + text
	const rest = typed.slice(text.length + 1)
	const room = entry.opens ? placeholderFor(entry.id) : entry.room
	post({...entry, text: first, line: entry.line && first, shown: entry.shown && text, tabs: []})
	if (!rest) return
	const thread = entry.thread && !entry.opens ? {thread: true, reply: entry.reply} : {}
	const tabs = entry.tabs?.map(tab => tab.slice(text.length + 1))
	const second = {...newEntry({room, label: entry.label ?? ''}, rest), ...thread, tabs, at: entry.at + 0.25}
	if (!isCommand(rest)) return post(second)
	const failure = 'Not sent: a command was typed before the previous line was complete.' // It may lead to another room.
	post({...second, command: true, failure})
	failEntries({room, label: second.label ?? ''}, other => other.room === room && other.at > second.at && !!other.isNew, failure)
})

/** @param {MessageRef} message may be unsent */
export function startReply({seq, id = ''}) {
	const message = seq ? messageOf(seq) : document.getElementById(id)
	if (!message) return
	if (threadCoversRoom() || message.closest('#thread')) return replyInThread(message.dataset.user ?? '')
	writeIn(false, false)
	keepOpenEdit()
	setContext({reply: withTime({user: message.dataset.user ?? '', seq, id: seq ? undefined : id})}, textOf(message))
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

/** editLast edits the user's last message. If that has failed, it returns to the input instead. */
export function editLast() {
	const previous = previousEntry()
	if (previous?.failure && !previous.files) return recallEntry(previous.id)
	const last = lastOwnMessage()
	const showsNewest = state.inThread || !state.page.newer
	if (last && (showsNewest || !last.seq)) startEdit(last)
}

/** @param {MessageRef} message may have been deleted */
export function startEdit(message) {
	const own = findOwn(message)
	if (!own) return
	const {seq, id, text} = own
	const isOnlyInThread = threadCoversRoom() || !!messageOf(seq)?.closest('#thread')
	const hasThreadFocus = !!closest(document.activeElement, '#thread') && !!$('thread-rows').querySelector(`[data-seq="${seq}"]`)
	if (seq) writeIn(isOnlyInThread || hasThreadFocus, false)
	if (!context.edit || !isSameMessage(context.edit, own)) {
		keepOpenEdit()
		// A pending completion will change the text.
		setContext({edit: {seq, id, text, replaces: own.tabs?.length ? undefined : own.versions}})
		keepTabs(own.tabs ?? [])
	}
	focusInput()
}

function focusInput() {
	closePanel()
	hideToolbar()
	input.focus()
}

/** @param {Event} e would send the input. It waits for the conversion of a paste, and /thread for a room that is loading. */
function defersSending(e) {
	const opensLastThread = mayMeanLastMessage(input.value) && !!placeIn(input.value) && !state.failure
	return defers(e, () => !isConverting() && (!opensLastThread || hasRows()), true)
}

input.addEventListener('input', saveDraft)
input.addEventListener('input', noteDraftRoot)
input.addEventListener('keydown', e => {
	if (e.isComposing || e.keyCode === 229 || e.altKey) return // 229: an input method is composing a word
	if (e.key === 'Escape' && e.shiftKey) return // See keyboard.js.
	if (e.key === 'Enter' && defersSending(e)) return
	const enterSends = e.ctrlKey || e.metaKey || (!touch.matches && !isInCodeBlock())
	if (handleCompletionKey(e, enterSends) || handleIntentKey(e)) return e.preventDefault()
	if (e.key === 'Escape' && (context.reply || context.edit)) setContext({})
	else if (e.key === 'Escape' && state.failure) choose(state.origin)
	else if (e.key === 'Escape' && state.thread) closeThread()
	else if (e.key === 'Escape') goToEnd()
	else if (e.key === 'Enter' && !e.shiftKey && enterSends) submitUnlessAsked(e)
	else if (e.key === 'PageUp' || e.key === 'PageDown') scrollByPages(e.key === 'PageUp' ? -1 : 1)
	else return
	e.preventDefault()
})
$('composer').addEventListener('submit', e => {
	e.preventDefault()
	submitUnlessAsked(e)
})
$('send').addEventListener('click', defersSending)
// The input keeps the focus, so a phone's keyboard stays open, and the next space does not press the button again.
for (const id of ['send', 'schedule']) $(id).addEventListener('pointerdown', e => e.preventDefault())

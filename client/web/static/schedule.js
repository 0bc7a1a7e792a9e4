// Scheduling the draft: it goes to the outbox as a /schedule command, which no server can mistake for a message. The page
// loads this module when the dialog "Send later" opens.
import {attachedElsewhere, attachedIn} from './attachments.js'
import {isCommand} from './commands.js'
import {entryFor} from './composer.js'
import {dialog, findAll, input} from './dom.js'
import {clearDraft, context, startsWithPaste} from './drafts.js'
import {hideFailure, showFailure} from './forms.js'
import {describe} from './intent.js'
import {post} from './outbox.js'
import {closePanel} from './panels.js'
import {isPlaceholder, state} from './state.js'
import {alsoInRoom} from './thread.js'

/** The start of a line that this module has written. It is in the input after the server has rejected its time. */
const rejectedTime = /^\/schedule .*:\n/

/** obstacle returns why the draft cannot be scheduled, or "". */
function obstacle() {
	if (!state.online) return 'You are offline. Try again after reconnecting.'
	if (state.failure || isPlaceholder(state.room)) return 'No room is open.'
	if (context.edit) return 'An edit cannot be scheduled.'
	if (context.reply && !context.reply.seq) return 'The message that you are replying to is not sent yet.'
	if (attachedIn().length || attachedElsewhere().length) return 'A message with files cannot be scheduled.'
	if (!input.value.trim()) return 'Write the message first.'
	const isText = !isCommand(input.value) || startsWithPaste() || rejectedTime.test(input.value)
	return isText ? '' : 'A command cannot be scheduled.'
}

/** draftText returns the draft as it must arrive. Only a typed slash can escape another. */
function draftText() {
	if (startsWithPaste()) return input.value
	return input.value.startsWith('//') ? input.value.slice(1) : input.value.replace(rejectedTime, '')
}

/** @param {HTMLElement} button names a time, or else belongs to the form with the day and the time */
export function scheduleDraft(button) {
	// If the user has closed the dialog while this module was loading, the input may hold another draft.
	if (!button.isConnected || !dialog.open) return
	const form = button.closest('form')
	if (form && !form.reportValidity()) return
	const fields = /** @type {HTMLInputElement[]} */ (form ? findAll(form, 'input') : [])
	const when = button.dataset.text ?? fields.map(field => field.value).join(' ')
	const line = `/schedule ${when}:\n${draftText().trimEnd()}` // After a line break, no text counts as a command.
	const choices = button.closest('#schedule-draft')
	let failure = obstacle()
	try {
		if (!failure) post({...entryFor(line), line, tabs: []})
	} catch {
		failure = 'The browser has no space to keep the message.'
	}
	hideFailure()
	if (failure) return showFailure(choices instanceof HTMLElement ? choices : button, failure)
	alsoInRoom.checked = false
	clearDraft()
	describe()
	closePanel()
}

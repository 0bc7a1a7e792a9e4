// The dialog "Send later". Its buttons put /schedule commands into the outbox, which no server can mistake for messages.
// The page loads this module when the dialog opens.
import {attachedElsewhere, attachedIn} from './attachments.js'
import {isCommand, isRepeatable} from './commands.js'
import {entryFor} from './composer.js'
import {confirmDiscard} from './confirm.js'
import {closest, dialog, findAll, input} from './dom.js'
import {clearDraft, context, saveDraft, setContext, startsWithPaste} from './drafts.js'
import {attempt, deliver, hideFailure, showFailure} from './forms.js'
import {describe} from './intent.js'
import {reveal} from './navigation.js'
import {showNotice} from './notices.js'
import {newEntry, post} from './outbox.js'
import {goToEnd} from './scroll.js'
import {isPlaceholder, state, targetOf} from './state.js'
import {alsoInRoom} from './thread.js'

/** The start of a line that this module has written. It returns to the input if its rejection finds the dialog closed. */
const rejectedTime = /^\/schedule .*:\n/

/** obstacle returns why the draft cannot be scheduled, or "". */
function obstacle() {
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

/** @param {Element} parent */
const fieldsOf = parent => /** @type {(HTMLInputElement | HTMLSelectElement)[]} */ (findAll(parent, 'input, textarea, select'))

/** @param {HTMLInputElement | HTMLSelectElement} field */
const isChanged = field => field instanceof HTMLSelectElement ? field.selectedIndex > 0 : field.value !== field.defaultValue

/** @param {(HTMLInputElement | HTMLSelectElement)[]} fields the day, the time and the repetition */
const timeIn = fields => fields.map(field => field.value).join(' ').trim()

/** @param {HTMLElement} button of the dialog, which closes it. The user must agree to lose an edit that it does not save. */
export function activate(button) {
	// If the user has closed the dialog while this module was loading, the input may hold another draft.
	if (!button.isConnected || !dialog.open || dialog.matches('.delivering')) return
	const row = findAll(dialog, '.scheduled').find(other => other.contains(button))
	const form = row?.querySelector('[open] form')
	const hasEdit = form instanceof HTMLFormElement && button.dataset.text !== 'cancel' && fieldsOf(form).some(isChanged)
	const run = () => {
		if (!row) scheduleDraft(button)
		else if (hasEdit) saveEdit(form, `${row.dataset.seq}`, `${button.dataset.text}`)
		else if (button.dataset.text === 'save') reveal()
		else postChange(`/schedule ${button.dataset.text} ${row.dataset.seq}`)
	}
	const losesEdit = findAll(dialog, '.scheduled form').some(other => other !== form && fieldsOf(other).some(isChanged))
	if (losesEdit) confirmDiscard(run)
	else run()
}

/** @param {string} line sends, resumes or cancels a scheduled message. Its row in the room shows it until the server has responded. */
function postChange(line) {
	if (isPlaceholder(state.room)) return showNotice('No room is open. Choose a room, and try again.')
	const entry = {...newEntry(state, line), line, command: true, repeat: isRepeatable(line)}
	post(entry)
	reveal()
	goToEnd()
}

/**
 * saveEdit stores a form with one command, so that the server checks the time before it changes the text.
 * @param {HTMLFormElement} form
 * @param {string} number of its message
 * @param {string} action of the button: "save", "send" or "resume"
 */
async function saveEdit(form, number, action) {
	if (!form.reportValidity()) return
	const [text, ...when] = fieldsOf(form)
	const submitted = text.value
	const newText = isChanged(text) ? ':\n' + text.value.trimEnd() : ''
	let line = `/schedule edit ${number} ${text.value.trimEnd()}`
	if (action !== 'send' && when.some(isChanged)) line = `/schedule move ${number} ${timeIn(when)}${newText}`
	else if (action !== 'save') line = `/schedule ${action} ${number}${newText}`
	hideFailure()
	const failure = await attempt(line, targetOf())
	const isShown = dialog.open && form.isConnected
	if (failure && isShown) showFailure(form, failure)
	else if (failure) showNotice(failure)
	else if (isShown && text.value === submitted) reveal() // Otherwise the user's next keys would reach the room.
}

/** @param {HTMLElement} button names a time, or else belongs to the form with the day and the time */
function scheduleDraft(button) {
	const form = button.closest('form')
	if (form && !form.reportValidity()) return
	const when = form ? timeIn(fieldsOf(form)) : button.dataset.text
	const line = `/schedule ${when}:\n${draftText().trimEnd()}` // After a line break, no text counts as a command.
	const choices = closest(button, '#schedule-draft') ?? button
	hideFailure()
	if (obstacle()) return showFailure(choices, obstacle())
	const entry = {...entryFor(line), line, tabs: []}
	const draft = {text: (startsWithPaste() ? '/' : '') + input.value, context, also: alsoInRoom.checked}
	deliver(entry, choices, () => {
		setContext(draft.context)
		input.value = draft.text
		alsoInRoom.checked = draft.also
		saveDraft()
		describe()
	})
	// The draft is cleared before the outcome. After a reload, the user could otherwise send it a second time.
	alsoInRoom.checked = false
	clearDraft()
	describe()
}

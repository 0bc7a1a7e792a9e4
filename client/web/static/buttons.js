// The buttons, links and forms that the templates and index.html declare with data attributes.
import {attachedTo, discardAttachments} from './attachments.js'
import {writeClipboard} from './clipboard.js'
import {placeIn} from './commands.js'
import {startEdit, startReply} from './composer.js'
import {confirmControl, confirmThen} from './confirm.js'
import {send} from './connection.js'
import {fail, openWith} from './destination.js'
import {closest, dialog, find, findAll, input, touch} from './dom.js'
import {setContext} from './drafts.js'
import {entryOf} from './entries.js'
import {isRemoval} from './entry_order.js'
import {recallEntry, retryEntry} from './failed_entries.js'
import {choose, closeThread, followLink, linkOf, openList, openThread, reveal, writeIn} from './navigation.js'
import {notLoaded, showConfirmation, showNotice, showOffline} from './notices.js'
import {discard, newEntry, post, run, runShown} from './outbox.js'
import {changeEntry} from './own_messages.js'
import {confirmLeaving, leavePanel} from './panel_closing.js'
import {changePanel, closePanel, isListed, openPanel, openSearch, query, releasePanel, shareWith} from './panels.js'
import {showPosted} from './posted.js'
import {react} from './reactions.js'
import {toggleSection} from './room_list.js'
import {threadOf} from './rows.js'
import {goToEnd} from './scroll.js'
import {closeSearch, searchField, showResults} from './search.js'
import {signOut} from './signin.js'
import {state, targetOf} from './state.js'
import {postCommand} from './take_back.js'
import {threadCoversRoom} from './thread.js'
import {defers, resumeKeys} from './type_ahead.js'

const picture = find(document, '#picture', HTMLInputElement)
/** @type {WeakSet<EventTarget>} the dialog's fields that have had input */
const touched = new WeakSet()

/**
 * keep returns a function that calls its argument with a module, at once if that is loaded. Keys that follow
 * a submission could overtake a dynamic import, and be lost in the dialog.
 * @template T
 * @param {() => Promise<T>} load
 * @returns {(use?: (module: T) => unknown) => Promise<void>}
 */
function keep(load) {
	/** @type {T | undefined} */
	let loaded
	return async use => {
		loaded ??= await load().catch(() => undefined)
		if (loaded) use?.(loaded)
		else if (use) showNotice(notLoaded)
	}
}

const withForms = keep(() => import('./forms.js'))
const withSendLater = keep(() => import('./schedule.js'))

/** @typedef {{seq: number, text?: string, id?: string, from?: HTMLElement}} Subject what a button is about */

/** @type {Record<string, (subject: Subject) => void>} the actions that need more than sending their name */
export const actions = {
	list: openList,
	close: () => leavePanel(),
	search: openSearch,
	results: showResults,
	'close-search': closeSearch,
	cancel: () => setContext({}),
	end: goToEnd,
	signout: signOut,
	notes: () => runFromDialog('/dm @' + state.page.user),
	reply: startReply,
	edit: startEdit,
	thread: ({seq, text}) => openThread(text ? {user: text, seq} : threadOf(seq)),
	'close-thread': closeThread,
	'write-here': () => writeIn(!state.inThread),
	'show-root'() {
		const seq = state.thread?.seq
		if (threadCoversRoom()) closeThread()
		choose(state.origin, seq)
	},
	'copy-link': ({text = ''}) => copy(text, 'Link'),
	copy: ({text = ''}) => copy(text, 'Text'),
	async 'copy-code'({from}) {
		if (await writeClipboard(from?.previousElementSibling?.textContent ?? '')) showConfirmation('Code copied.')
	},
	share: ({text, from}) => shareWith(text, from),
	schedule: ({from}) => from && withSendLater(sendLater => sendLater.activate(from)),
	collapse: ({text = ''}) => toggleSection(text),
	retry: ({id = ''}) => retryEntry(id),
	'run-now'({id = ''}) {
		const entry = entryOf(id)
		if (entry?.isNew) post({...entry, at: 0})
	},
	return: () => choose(state.origin),
	recall: ({id = ''}) => recallEntry(id),
	discard({id = ''}) {
		discard(id)
		discardAttachments(attachedTo(id))
	},
	react({seq, text = ''}) {
		if (state.online && dialog.open) reveal()
		react(seq, text)
		if (touch.matches) closest(document.activeElement, '*')?.blur() // hides the toolbar
	},
	async emoji({seq, from}) {
		openPanel('emoji', {from})
		if (!state.online) await new Promise(resolve => dialog.addEventListener('restored', resolve, {once: true}))
		import('./emoji.js').then(picker => picker.showEmoji(seq)).catch(() => {
			closePanel()
			showNotice(notLoaded)
		}).finally(resumeKeys)
	},
	delete(message) {
		const question = message.seq ? 'Delete this message for everyone?' : 'Delete this message?'
		confirmThen({question, accept: 'Delete', isDangerous: true}, () => {
			closePanel()
			postCommand(changeEntry(message, ''))
			if (!touch.matches) input.focus() // The next keys must not depend on whether the message is gone yet.
		})
	},
	pick({text}) {
		send({do: 'pick', text})
		openPanel(dialog.dataset.name ?? '', {text: ''})
	},
	unpick({text}) {
		changePanel({do: 'unpick', text})
		if (!state.online) showOffline()
		else if (!touch.matches) query.focus() // The button disappears.
	},
	confirm: ({from}) => isListed() ? runFromDialog(from?.dataset.command ?? '') : showOffline(),
	picture: () => picture.click(),
	'remove-picture': () => run('/profile picture off'), // The dialog stays, with what the user has typed.
	notify() {
		Notification.requestPermission()
		closePanel()
	},
	read() {
		if (!state.online) return showOffline()
		send({do: 'read', room: state.room, seq: state.lastSeqs.get(state.room)}) // Newer messages may be on their way.
		if (!touch.matches) input.focus() // The button disappears.
	},
	'next-unread'() {
		// Once the connection is back, another room may be next than the one that the user has in mind.
		if (!state.online) return fail('Next unread', 'you are offline; choose the room in the list')
		const hasUnread = state.page.activity || state.page.missed || document.querySelector('#rooms .unread')
		if (!hasUnread) return showConfirmation('No unread messages.')
		openWith({...newEntry(state, 'Next unread'), do: 'next-unread'})
	},
	'read-all'() {
		closePanel()
		if (!state.online) return showOffline()
		send({do: 'read-all'})
	},
}

/**
 * @param {string} name
 * @param {Subject} subject
 */
export function perform(name, subject) {
	if (name in actions) actions[name](subject)
	else if (state.online) send({do: name, seq: subject.seq, text: subject.text})
	else showOffline()
}

/**
 * @param {string} text
 * @param {string} what it is, for the notice
 */
async function copy(text, what) {
	closePanel()
	if (await writeClipboard(text)) showConfirmation(what + ' copied.')
}

/** @param {HTMLElement} button whose dialog stays open, because it shows a secret only once */
async function copyInPlace(button) {
	if (await writeClipboard(button.dataset.text ?? '')) button.textContent = 'Copied'
}

/** @param {string} command of a button, or of a form that leads to another place */
function runFromDialog(command) {
	if (!state.online && !placeIn(command)) return showOffline()
	reveal()
	const entry = {...newEntry(state, command), command: true}
	if (placeIn(command)) openWith(newEntry(state, command))
	else if (isRemoval(entry)) post({...entry, line: command})
	else showPosted({id: run(command) ?? '', text: command})
}

/** @param {HTMLElement} form stays editable until the server has responded, so this copies its values */
function saveForm(form) {
	const fields = /** @type {import('./forms.js').Field[]} */ (findAll(form, 'input, textarea, select'))
	const values = new Map(fields.map(field => [field, field.value]))
	const submission = {form, values, touched: fields.filter(field => touched.has(field)), target: targetOf(), laterEvents: new Set()}
	for (const type of ['input', 'focusin', 'submit']) {
		form.addEventListener(type, () => submission.laterEvents.add(type), {once: true})
	}
	withForms(forms => forms.submit(submission))
}

/** @param {HTMLElement} form */
function submitForm(form) {
	if (form.dataset.save === 'poll') return withForms(forms => forms.postPoll(form))
	if (!state.online) return showOffline()
	if ('save' in form.dataset) return saveForm(form)
	const fields = findAll(form, 'input, select')
		.flatMap(field => field instanceof HTMLInputElement || field instanceof HTMLSelectElement ? field.value : [])
	const value = fields.join(form.matches('.hours') ? '-' : ' ')
	const command = `${form.dataset.run} ${value}`
	if (form.dataset.send) send({do: form.dataset.send, text: `${form.dataset.text} ${value}`})
	else if (placeIn(command)) runFromDialog(command)
	else return withForms(forms => forms.runForm(form, command))
	releasePanel()
}

/** @param {HTMLElement} control */
function activate(control) {
	const {text, room, opensThread, panel, do: action, run: command} = control.dataset
	const seq = Number(closest(control, '[data-seq]')?.dataset.seq ?? 0)
	const subject = {text: text ?? control.getAttribute('value') ?? undefined, seq, id: control.closest('article')?.id, from: control}
	if (opensThread) choose({...linkOf(control), thread: {user: '', seq: Number(opensThread)}})
	else if (room) choose(linkOf(control), seq)
	else if (panel) openPanel(panel, subject)
	else if (action === 'copy-here') copyInPlace(control)
	else if (action) perform(action, subject)
	else if (command) runFromDialog(command)
	const keepsContent = action === 'copy-here' || action === 'schedule' // The latter has yet to read its form.
	if (state.online && !keepsContent) releasePanel()
}

document.addEventListener('click', e => {
	const link = closest(e.target, 'a')
	if (link && (e.ctrlKey || e.metaKey || e.shiftKey)) return // Those open another tab.
	const url = link?.getAttribute('href') ?? ''
	if (url.startsWith(new URL('#', location.href).href) && !url.includes('=')) { // a permalink to this server
		e.preventDefault()
		return followLink(new URL(url).hash)
	}
	const control = closest(e.target, '[data-room], [data-do], [data-panel], :is(a, button)[data-run]')
	if (link && !link.contains(control)) return // a link in the answer of a poll
	// The command of "confirm" depends on the earlier choices, and the server has the exact texts to copy.
	if (!control || (['confirm', 'copy', 'copy-link'].includes(control.dataset.do ?? '') && defers(e))) return
	e.preventDefault()
	confirmLeaving(control, () => activate(control))
	// After a click with the mouse, Space and Enter belong to the text, and must not press the button again.
	const isTypingElsewhere = dialog.open || document.activeElement === searchField
	if (e.detail > 0 && !touch.matches && !isTypingElsewhere) input.focus({preventScroll: true})
})
document.addEventListener('change', ({target}) => {
	if (!(target instanceof HTMLSelectElement) || !target.dataset.run) return
	const [chosen] = target.selectedOptions
	target.selectedIndex = Math.max(0, [...target.options].findIndex(option => option.defaultSelected))
	confirmControl(chosen, () => {
		if (runShown(`${target.dataset.run} ${chosen.value}`)) chosen.selected = true
	})
})
picture.addEventListener('change', async () => {
	const [file] = picture.files ?? []
	if (file) await import('./profile.js').then(profile => profile.setPicture(file), () => showNotice(notLoaded))
	picture.value = ''
})
dialog.addEventListener('input', e => {
	if (e.target) touched.add(e.target)
	// A new status does not inherit the end of the old one.
	const oldEnd = closest(e.target, '.status input') && dialog.querySelector('.old-end')
	if (oldEnd instanceof HTMLOptionElement) oldEnd.selected = false
})
dialog.addEventListener('updated', () => {
	if (dialog.dataset.name === 'schedule') withSendLater()
	else if (dialog.dataset.name === 'share' || dialog.querySelector('#panel-body form')) withForms()
})
dialog.addEventListener('submit', e => {
	e.preventDefault()
	const form = closest(e.target, 'form')
	if (form) confirmLeaving(form, () => submitForm(form))
})

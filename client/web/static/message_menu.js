// A message's menu is built from its row, so that it opens without a round trip. Only the texts to copy arrive later.
import {$, find, findAll} from './dom.js'
import {showUsernames} from './mentions.js'
import {state} from './state.js'

/**
 * messageMenu returns the content of the dialog "message", or undefined if the page lacks the message.
 * @param {number | undefined} seq
 * @param {HTMLDataElement | null} texts from the server's panel. They are stored as the buttons' values, because a button
 * whose data-text changes is replaced, and would lose a waiting click.
 */
export function messageMenu(seq, texts) {
	const [message] = findAll($('chat'), `div[data-seq="${seq}"] > article`)
	if (!message) return
	const menu = document.importNode(find(document, '#message-menu', HTMLTemplateElement).content, true)
	const part = (/** @type {string} */ selector) => find(menu, selector, HTMLElement)
	const author = () => find(message, '.author', HTMLElement).cloneNode(true).childNodes
	const readText = () => find(message, ':scope > .text', HTMLElement).innerText.replace(/✓$/, '')
	const showNames = showUsernames(message)
	const text = readText()
	showNames()
	const reactions = findAll(message, '.reactions button, .poll [title]')
	part('.preview b').append(...author())
	part('.preview b + small').textContent = find(message, 'time', HTMLElement).textContent
	part('.preview [dir]').textContent = readText().slice(0, 300)
	for (const {dataset, title} of reactions) {
		const names = Object.assign(document.createElement('bdi'), {textContent: title})
		part('.hint').append(`${dataset.text}\ufe0f from `, names, document.createElement('br'))
	}
	part('.emoji').prepend(...[...part('.emoji').dataset.emoji ?? ''].map(emojiButton))
	part('[data-do=copy]').setAttribute('value', texts?.value ?? message.dataset.source ?? text)
	part('[data-do=copy-link]').setAttribute('value', texts?.dataset.link ?? new URL(`#${state.room}/${seq}`, location.href).href)
	part('[data-panel=user]').dataset.text = message.dataset.user
	part('[data-panel=user] span').append(state.page.moderates ? 'Moderate ' : 'About ', ...author())

	const isPinned = !!message.querySelector('.pinned')
	const isKept = !!message.querySelector('.kept')
	const isOthers = message.dataset.user !== state.page.user
	/** @type {Record<string, boolean | undefined>} */
	const conditions = {
		reacted: reactions.length > 0, text: !message.matches('.has-file'), editable: message.matches('.editable'),
		kept: isKept, unkept: !isKept, pinned: state.page.canPin && isPinned, unpinned: state.page.canPin && !isPinned,
		other: isOthers, deletable: message.matches('.editable, .deletable') || (state.page.moderates && isOthers),
	}
	for (const entry of findAll(menu, 'button, [data-if]')) {
		const {if: condition, run} = entry.dataset
		entry.dataset.seq = String(seq)
		if (run) entry.dataset.run = run.replace('#', '#' + seq)
		if (condition && !conditions[condition]) entry.remove()
	}
	return menu
}

/** @param {string} emoji */
function emojiButton(emoji) {
	const button = Object.assign(document.createElement('button'), {textContent: emoji + '\ufe0f'})
	Object.assign(button.dataset, {do: 'react', text: emoji})
	return button
}

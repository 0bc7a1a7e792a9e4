// The dialog. The server renders its content; index.html has the title of each kind.
import {send} from './connection.js'
import {$, dialog, find} from './dom.js'
import {canNotify, showOffline} from './notices.js'
import {reportView} from './scroll.js'
import {hasSearch, isSearch, repeatSearch, requestSearch, searchField, showSearch} from './search.js'
import {state} from './state.js'

export const query = find(document, '#query', HTMLInputElement)
export const search = {
	/** @type {string | null} the query whose results are listed */
	listed: null,
	/** Enter in the search field is waiting for the results. */
	enterPressed: false,
}

/** @param {string} name */
const infoOf = name => find(find(document, '#panels', HTMLTemplateElement).content, `[data-name="${name}"]`, HTMLElement)

/**
 * findsRooms reports whether a dialog opens rooms. It must also work offline, or the name would be typed into the input.
 * @param {string} name
 */
export const findsRooms = (name = dialog.dataset.name ?? '') => name === 'rooms' || name === 'direct'

/**
 * showPanel opens a dialog that the server already knows about.
 * @param {string} name
 * @param {string} text of its search field
 */
export function showPanel(name, text = '') {
	if (isSearch(name)) {
		dialog.dataset.name = ''
		dialog.close()
		return showSearch(name, text)
	}
	const {textContent: title, dataset: {placeholder = ''}} = infoOf(name)
	if (dialog.dataset.name !== name) {
		$('panel-body').replaceChildren()
		search.listed = null
	}
	search.enterPressed = false
	dialog.dataset.name = name
	dialog.classList.toggle('can-notify', canNotify('default'))
	$('panel-title').textContent = title
	query.hidden = !placeholder
	query.placeholder = placeholder
	query.value = text
	if (!dialog.open) dialog.showModal()
	find(dialog, placeholder ? '#query' : 'button', HTMLElement).focus()
}

/**
 * openPanel opens a dialog at the user's request.
 * @param {string} name
 * @param {{text?: string, seq?: number}} about
 */
export function openPanel(name, {text, seq} = {}) {
	if (!state.online && !findsRooms(name)) return showOffline()
	if (isSearch(name)) {
		showPanel(name, text ?? searchField.value)
		return repeatSearch()
	}
	if (dialog.open && infoOf(name).textContent === $('panel-title').textContent) text ??= query.value
	showPanel(name, text)
	send({do: 'panel', panel: name, text, seq})
	reportView()
}

/** openSearch returns to the open search, or begins one in all rooms. */
export function openSearch() {
	if (!hasSearch()) return openPanel('find')
	closePanel()
	showSearch()
	searchField.select()
}

export function closePanel() {
	if (!dialog.dataset.name) return
	dialog.dataset.name = ''
	dialog.close()
	requestSearch()
	reportView()
}

/** restorePanel runs on a new connection, which has no dialog. One in which the user may be typing stays open. */
export function restorePanel() {
	if (dialog.open && !query.hidden) sendQuery()
	else if (dialog.open) closePanel()
	else if (hasSearch()) requestSearch()
}

function sendQuery() {
	search.enterPressed = false
	send({do: 'panel', panel: dialog.dataset.name, text: query.value})
}

query.addEventListener('input', sendQuery)
dialog.addEventListener('cancel', closePanel)
dialog.addEventListener('close', () => {
	if (!dialog.open) closePanel() // The event can arrive after the next dialog has opened.
})

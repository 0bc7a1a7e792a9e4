// The search pane. The server renders one panel at a time: the open dialog, or else this pane.
import {send} from './connection.js'
import {$, find, findAll, input, touch, updateChildren} from './dom.js'
import {closeStep, pushStep} from './history.js'
import {restoreScroll} from './scroll.js'

const pane = $('search')
export const searchField = find(pane, 'input', HTMLInputElement)
/** The name of the pane's panel, or "" while it is closed. */
let scope = ''

/** @param {string} name of a panel */
export const isActivity = (name = scope) => ['mentions', 'threads', 'later'].includes(name)

/** @param {string} name of a panel */
export const isSearch = name => ['search', 'find', 'public'].includes(name) || isActivity(name)

export const hasSearch = () => !!scope

/** searchCoversRoom reports whether the screen has no space for both. */
export const searchCoversRoom = () => !!pane.offsetWidth && !$('room').offsetWidth

/** requestSearch makes the search the server's panel. If the pane is closed, the server has no panel afterwards. */
export const requestSearch = () => send({do: 'panel', panel: scope, text: searchField.value})

/**
 * showSearch opens the pane and focuses its field, without telling the server.
 * @param {string} name
 * @param {string} text
 */
export function showSearch(name = scope, text = searchField.value) {
	scope = name
	searchField.value = text
	$('search-title').textContent = isActivity() ? 'Activity' : 'Search'
	searchField.placeholder = isActivity() ? 'Filter this list' : 'Search messages'
	showResults()
	if (!isActivity() || !touch.matches) searchField.focus() // A keyboard would cover the list.
}

/** showResults uncovers the pane. */
export function showResults() {
	pane.dispatchEvent(new Event('uncover')) // thread.js closes the thread, which has the same place.
	pane.hidden = false
	$('chat').classList.add('searching')
	if (searchCoversRoom() && history.state !== 'search') pushStep('search')
	restoreScroll()
}

/** uncoverRoom keeps the results, but hides them if the screen is narrow. */
export const uncoverRoom = () => $('chat').classList.remove('searching')

export function closeSearch() {
	if (!scope) return
	if (history.state === 'search') closeStep()
	scope = ''
	searchField.value = ''
	pane.hidden = true
	$('search-body').replaceChildren()
	uncoverRoom()
	requestSearch()
	restoreScroll()
	if (!touch.matches) input.focus()
}

/** @param {DocumentFragment} results are ignored if the pane is closed */
export function applyResults(results) {
	if (scope) updateChildren($('search-body'), results)
}

/** repeatSearch discards the results, which lack the newest messages, and searches again. */
export function repeatSearch() {
	send({do: 'panel'})
	requestSearch()
}

searchField.addEventListener('input', requestSearch)
pane.addEventListener('keydown', e => {
	if (e.isComposing || e.altKey) return
	if (e.key === 'ArrowUp' || e.key === 'ArrowDown') {
		const items = findAll(pane, 'input, .results > button')
		const at = items.findIndex(item => item === e.target)
		items.at(e.key === 'ArrowUp' ? Math.max(at, 0) - 1 : (at + 1) % items.length)?.focus()
	} else if (e.key === 'Enter' && e.target === searchField) {
		if (touch.matches) searchField.blur() // The keyboard covers the results.
		repeatSearch()
	} else if (e.key === 'Escape') {
		closeSearch()
	} else {
		return
	}
	e.preventDefault()
})

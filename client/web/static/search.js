// The pane for a search, Activity, Threads or Later. The server renders one panel at a time: the open dialog, or else this pane.
import {send} from './connection.js'
import {$, closest, find, findAll, input, touch, updateChildren} from './dom.js'
import {closeStep, pushStep} from './history.js'
import {restoreScroll} from './scroll.js'
import {state} from './state.js'

const pane = $('search')
export const searchField = find(pane, 'input', HTMLInputElement)
/** The name of the pane's panel, or "" while it is closed. */
let scope = ''
/** The data-row of the row that the user has opened last. */
let openedRow = ''
const body = $('search-body')
/** @type {Record<string, string>} the title of each list that needs no query */
const titles = {mentions: 'Activity', threads: 'Threads', later: 'Later'}

/** @param {string} name of a panel */
export const isActivity = (name = scope) => name in titles

/** @param {string} name of a panel */
export const isSearch = name => ['search', 'find', 'public'].includes(name) || isActivity(name)

export const hasSearch = () => !!scope

/** searchCoversRoom reports whether the screen has no space for both. */
export const searchCoversRoom = () => !!pane.offsetWidth && !$('room').offsetWidth && !$('thread').offsetWidth

/** requestSearch makes the search the server's panel. If the pane is closed, the server has no panel afterwards. */
export const requestSearch = () => send({do: 'panel', panel: scope, text: searchField.value})

/**
 * showSearch opens the pane and focuses its field, without telling the server.
 * @param {string} name
 * @param {string} text
 */
export function showSearch(name = scope, text = searchField.value) {
	setScope(name)
	searchField.value = text
	searchField.placeholder = isActivity() ? 'Filter this list' : 'Search messages'
	showResults()
	if (!isActivity() || !touch.matches) searchField.focus() // A keyboard would cover the list.
}

/** @param {string} name of the pane's panel, or "" */
function setScope(name) {
	if (name !== scope && (isActivity(name) || isActivity() || !name)) {
		openedRow = ''
		body.replaceChildren()
	}
	scope = name
	$('chat').classList.toggle('has-list', isActivity())
	$('search-title').textContent = titles[name] ?? 'Search'
	for (const label of findAll($('chat'), '[data-back]')) label.textContent = 'Back to ' + (titles[name] ?? 'results')
	for (const entry of findAll($('places'), 'button')) {
		if (entry.dataset.panel === name) entry.setAttribute('aria-current', 'true')
		else entry.removeAttribute('aria-current')
	}
	showCount()
}

/** showCount repeats the count of the open list beside its title. */
export function showCount() {
	const {activity, threads, later} = state.page
	const count = {mentions: activity, threads, later}[scope]
	$('search-count').textContent = count ? `${count} ${scope === 'later' ? 'kept' : 'unread'}` : ''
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
	setScope('')
	searchField.value = ''
	pane.hidden = true
	uncoverRoom()
	requestSearch()
	restoreScroll()
	if (!touch.matches) input.focus()
}

/** @param {DocumentFragment} results are ignored if the pane is closed */
export function applyResults(results) {
	if (!scope) return
	const buttons = () => findAll(body, '.results > button, .finished, .done button')
	const focused = buttons().findIndex(button => button === document.activeElement)
	const wasListed = !!markOpenedRow()
	updateChildren(body, results)
	const row = markOpenedRow()
	if (!wasListed) row?.scrollIntoView({block: 'nearest'}) // The list has been loaded again.
	if (focused >= 0 && !body.contains(document.activeElement)) buttons()[focused]?.focus({preventScroll: true})
}

/** markOpenedRow highlights the user's place in a list, and returns its row. */
function markOpenedRow() {
	if (!isActivity()) return undefined
	const rows = findAll(body, '[data-row]')
	const opened = rows.find(row => row.dataset.row === openedRow)
	for (const row of rows) row.removeAttribute('aria-current')
	opened?.setAttribute('aria-current', 'true')
	return opened
}

/** repeatSearch discards the results, which lack the newest messages, and searches again. */
export function repeatSearch() {
	send({do: 'panel'})
	requestSearch()
}

searchField.addEventListener('input', requestSearch)
body.addEventListener('click', e => {
	openedRow = closest(e.target, '[data-row]')?.dataset.row ?? openedRow
	markOpenedRow()
})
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

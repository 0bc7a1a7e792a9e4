// What Enter and the arrow keys choose in the dialog.
import {openWith} from './destination.js'
import {closest, dialog, findAll} from './dom.js'
import {choose, linkOf} from './navigation.js'
import {newEntry} from './outbox.js'
import {findsRooms, query, search} from './panels.js'
import {roomLinks} from './place.js'
import {state} from './state.js'

const isFinder = () => findsRooms() || dialog.dataset.name === 'share'

/** @param {string} text the query whose results the dialog lists */
export function setListed(text) {
	search.listed = text
	dialog.classList.toggle('listed', isFinder() && text === query.value) // highlights the row that Enter opens
	if (search.enterPressed && dialog.open) chooseFirst()
}

/** chooseFirst handles Enter in the search field. It never creates a room: those entries are buttons, not links. */
function chooseFirst() {
	search.enterPressed = false
	const choices = findsRooms() ? '.list:not(.tie) > a' : '#panel-body .list:not(.tie) > :is(a, button)'
	if (dialog.dataset.name === 'emoji') search.enterPressed = true // emoji.js is still loading
	else if (!query.value && dialog.querySelector('.picked')) findAll(dialog, '.picked .primary')[0]?.click()
	else if (search.listed === query.value) findAll(dialog, choices)[0]?.click()
	else if (findsRooms()) goTo(query.value.trim().toLowerCase())
	else search.enterPressed = true
}

/**
 * goTo opens a room by name without waiting for the list, so that what the user types next goes to that room.
 * @param {string} name
 */
function goTo(name) {
	if (!name) return
	const labels = dialog.dataset.name === 'direct' || name.startsWith('@') ? [name.replace(/^@/, '')] : [name, '#' + name]
	const known = roomLinks().map(linkOf).find(({room, label}) => {
		// The label of a direct conversation is a display name, which could be another user's username.
		const peer = room.includes('+') && room.split('+').find(user => user !== state.page.user)
		return labels.includes(peer || label)
	})
	if (known) choose(known)
	else openWith({...newEntry(state, name), do: 'go', panel: dialog.dataset.name})
}

dialog.addEventListener('keydown', e => {
	if (e.isComposing || closest(e.target, 'select, .help, #share')) return
	if (e.key === 'ArrowUp' || e.key === 'ArrowDown') {
		const items = findAll(dialog, '#query, .list > :is(a, button)').filter(item => item.offsetHeight)
		const at = items.findIndex(item => item === e.target)
		items.at(e.key === 'ArrowUp' ? Math.max(at, 0) - 1 : (at + 1) % items.length)?.focus()
	} else if (e.key === 'Enter' && e.target === query) {
		chooseFirst()
	} else if (dialog.dataset.name === 'picture' && e.key.startsWith('Arrow') && !e.altKey) {
		findAll(dialog, `[aria-keyshortcuts=${e.key}]`)[0]?.click()
	} else {
		return
	}
	e.preventDefault()
})

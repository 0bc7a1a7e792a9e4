// What Enter and the arrow keys choose in the dialog. Letters and spaces choose nothing.
import {openWith} from './destination.js'
import {closest, dialog, findAll} from './dom.js'
import {choose, linkOf} from './navigation.js'
import {showOffline} from './notices.js'
import {newEntry} from './outbox.js'
import {findsRooms, focusPanel, isListed, query} from './panels.js'
import {roomLinks} from './place.js'
import {state} from './state.js'
import {defers} from './type_ahead.js'

/** The user has pressed the pointer, and has not moved the focus with the keyboard since. */
let followsPointer = false

/**
 * chooseFirst handles Enter in the search field. It never creates a room: those entries are buttons, not links.
 * @param {KeyboardEvent} e
 */
function chooseFirst(e) {
	const name = query.value.trim().toLowerCase()
	const choices = findsRooms() ? '.list:not(.tie) > a' : '#panel-body .list:not(.tie) > :is(a, button)'
	if (dialog.dataset.name === 'emoji') return defers(e, () => !!dialog.querySelector('.all')) // emoji.js is still loading.
	if (findsRooms() && !isListed() && name) return goTo(name)
	if (defers(e)) return
	if (!isListed()) return showOffline()
	findAll(dialog, !query.value && dialog.querySelector('.picked') ? '.picked .primary' : choices)[0]?.click()
}

/**
 * goTo opens a room by name without waiting for the list, so that what the user types next goes to that room.
 * @param {string} name
 */
function goTo(name) {
	const labels = dialog.dataset.name === 'direct' || name.startsWith('@') ? [name.replace(/^@/, '')] : [name, '#' + name]
	const known = roomLinks().map(linkOf).find(({room, label}) => {
		// The label of a direct conversation is a display name, which could be another user's username.
		const peer = room.includes('+') && room.split('+').find(user => user !== state.page.user)
		return labels.includes(peer || label)
	})
	if (known) choose(known)
	else openWith({...newEntry(state, name), do: 'go', panel: dialog.dataset.name})
}

addEventListener('pointerdown', () => {
	followsPointer = true
}, true)
// A control keeps the focus after a click. A space would press a button again, and a letter would choose an option.
dialog.addEventListener('keydown', e => {
	if (/^(Tab|Arrow)/.test(e.key)) followsPointer = false
	const isOnControl = !!closest(e.target, 'a, button, select, summary, [type=checkbox], [type=radio]')
	if (followsPointer && isOnControl && /^.$/u.test(e.key) && !e.ctrlKey && !e.metaKey) focusPanel()
}, true)
dialog.addEventListener('keydown', e => {
	if (e.isComposing || closest(e.target, 'select, textarea, .help, #share')) return
	if (dialog.dataset.name === 'poll' && e.key !== 'Escape' && defers(e)) return // The question's field is on its way.
	if (e.key === 'ArrowUp' || e.key === 'ArrowDown') {
		if (defers(e)) return
		const items = findAll(dialog, '#query, .list > :is(a, button)').filter(item => item.offsetHeight)
		const at = items.findIndex(item => item === e.target)
		items.at(e.key === 'ArrowUp' ? Math.max(at, 0) - 1 : (at + 1) % items.length)?.focus()
	} else if (e.key === 'Enter' && e.target === query) {
		chooseFirst(e)
	} else if (dialog.dataset.name === 'picture' && e.key.startsWith('Arrow') && !e.altKey) {
		findAll(dialog, `[aria-keyshortcuts=${e.key}]`)[0]?.click()
	} else {
		return
	}
	e.preventDefault()
})

// The room list, the pointers at its edges, and the indicators for Activity and do not disturb.
/** @import {PageState, RoomListChange} from '../protocol.js' */
import {$, closest, find, findAll, instantiate, parse, update} from './dom.js'
import {deleteDraft} from './drafts.js'
import {state} from './state.js'

/** How long after the pointer's last movement the user may still be aiming at a row, in milliseconds. */
const aimingTime = 700

const list = $('rooms')
const [starredHeading, roomsHeading, browse, create, directHeading, compose] = findAll(instantiate('room-list'), ':scope > *')
/** @type {Map<string, HTMLElement>} the server's rows by room, including those that are not placed yet */
const rows = new Map()
/** @type {HTMLElement[] | undefined} the list's next children, which wait until they cannot displace a click */
let waiting
/** @type {HTMLElement | null} the child of the list that the mouse is on */
let hovered = null
let aimingTimer = 0

/**
 * applyRoomList also deletes the drafts of private rooms that the user has left or was removed from.
 * @param {RoomListChange} change
 */
export function applyRoomList(change) {
	for (const [room, html] of Object.entries(change.rows ?? {})) {
		const wanted = find(parse(html), 'a', HTMLElement)
		const row = rows.get(room)
		if (row) update(row, wanted)
		else rows.set(room, wanted)
	}
	for (const [room, count] of Object.entries(change.counts ?? {})) {
		rows.get(room)?.querySelector('.badge')?.firstChild?.replaceWith(count)
	}
	if (change.sections) {
		const listed = new Set(change.sections.flat())
		for (const [room, row] of rows) {
			if (listed.has(room)) continue
			rows.delete(room)
			if (change.left?.includes(room) && room !== state.room && row.querySelector('[href="#i-lock"]')) deleteDraft(room)
		}
		const [starred, rooms, direct] = change.sections.map(names => names.flatMap(room => rows.get(room) ?? []))
		const top = starred.length > 0 ? [starredHeading, ...starred] : []
		waiting = [...top, roomsHeading, ...rooms, browse, create, directHeading, ...direct, compose]
	}
	arrange()
}

export function clearRoomList() {
	rows.clear()
	waiting = undefined
	hovered = null
	list.replaceChildren()
	showPointers()
}

/**
 * wouldDisplace reports whether new children could put another row where the user is about to click.
 * @param {HTMLElement[]} children
 */
function wouldDisplace(children) {
	if (aimingTimer) return true
	if (!hovered) return false
	const wouldScroll = list.scrollTop > 0 && children.length < list.children.length
	const fixed = [...list.children].slice(0, [...list.children].indexOf(hovered) + 1)
	return wouldScroll || fixed.some((child, i) => child !== children[i])
}

/** arrange places the waiting children if it can. It moves as few as possible, because moving one loses its focus. */
function arrange() {
	if (waiting && !wouldDisplace(waiting)) {
		const kept = new Set(waiting)
		for (const child of findAll(list, ':scope > *')) {
			if (!kept.has(child)) child.remove()
		}
		let next = list.firstElementChild
		for (const child of waiting) {
			if (child === next) next = child.nextElementSibling
			else list.insertBefore(child, next)
		}
		waiting = undefined
		list.dispatchEvent(new Event('arranged'))
	}
	showPointers()
}

/** rowsOutOfSight returns the rows that address the user, and are beyond each edge. One that waits counts as below. */
function rowsOutOfSight() {
	const {top, bottom} = list.getBoundingClientRect()
	const marked = [...rows.values()].filter(row => row.querySelector('.for-user'))
	/** @param {HTMLElement} row */
	const middleOf = row => row.isConnected ? row.getBoundingClientRect().top + row.offsetHeight / 2 : Infinity
	const placed = marked.map(row => ({row, middle: middleOf(row)})).sort((a, b) => a.middle - b.middle)
	return {
		above: placed.filter(({middle}) => middle < top).map(({row}) => row).reverse(),
		below: placed.filter(({middle}) => middle > bottom).map(({row}) => row),
	}
}

function showPointers() {
	for (const [edge, beyond] of Object.entries(rowsOutOfSight())) {
		const pointer = $('rooms-' + edge)
		const others = beyond.length > 1 ? ` and ${beyond.length - 1} more` : ''
		pointer.hidden = beyond.length === 0
		find(pointer, 'span', HTMLElement).textContent = beyond[0]?.dataset.label ?? ''
		find(pointer, 'small', HTMLElement).textContent = others
	}
}

/** stopAiming lets the list change, because the user has turned to something else. */
function stopAiming() {
	clearTimeout(aimingTimer)
	aimingTimer = 0
	hovered = null
	if (waiting) arrange()
}

/** @param {PointerEvent} e */
function aim(e) {
	hovered = e.pointerType === 'touch' ? null : closest(e.target, '#rooms > *')
	clearTimeout(aimingTimer)
	aimingTimer = setTimeout(() => {
		aimingTimer = 0
		if (waiting) arrange()
	}, aimingTime)
}

/** @param {PageState} page */
export function showIndicators({activity = '', silenced}) {
	for (const count of findAll(document, '[data-activity]')) {
		count.textContent = activity
		count.className = activity ? 'badge for-user' : ''
	}
	$('chat').classList.toggle('silenced', !!silenced)
	const label = ['Do not disturb', silenced].join(' ').trim()
	for (const button of findAll($('chat'), '[data-panel=dnd]')) button.title = button.ariaLabel = label
	$('silenced').textContent = silenced ? label : ''
}

for (const edge of /** @type {const} */ (['above', 'below'])) {
	$('rooms-' + edge).addEventListener('click', () => {
		stopAiming()
		const [nearest] = rowsOutOfSight()[edge]
		nearest?.scrollIntoView({block: 'center'})
		nearest?.focus({preventScroll: true})
	})
}
list.addEventListener('pointermove', aim)
list.addEventListener('pointerdown', aim)
list.addEventListener('pointerleave', e => e.pointerType === 'touch' ? aim(e) : stopAiming())
list.addEventListener('scroll', showPointers, {passive: true})
document.addEventListener('input', stopAiming) // A typed command such as /join must take effect at once.
new ResizeObserver(showPointers).observe(list)

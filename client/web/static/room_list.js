// The room list, its sections, the pointers at its edges, and the indicators above it.
/** @import {ListSection, PageState, RoomListChange} from '../protocol.js' */
import {$, closest, find, findAll, instantiate, parse, update} from './dom.js'
import {deleteDraft} from './drafts.js'
import {state} from './state.js'
import {load, trySave} from './storage.js'

/** How long after the pointer's last movement the user may still be aiming at a row, in milliseconds. */
const aimingTime = 700

const list = $('rooms')
const direct = sectionFor({key: 'direct'})
/** The server's sections, from the top. They keep their headings, which may have the focus. */
let sections = [direct]
/** @type {Map<string, HTMLElement>} the server's rows by room, including those that are not placed yet */
const rows = new Map()
/** @type {{children: HTMLElement[], shown: HTMLElement[]} | undefined} the next layout, which must not displace a click */
let waiting
/** @type {HTMLElement | null} the child of the list that the mouse is on */
let hovered = null
let aimingTimer = 0

/** @param {ListSection} section gets a heading. That of a named section is a copy of the first, Starred. */
function sectionFor({key, name}) {
	const toggle = find(instantiate('room-list'), name ? 'button' : `[data-text=${key}]`, HTMLElement)
	const heading = /** @type {HTMLElement} */ (toggle.closest('.section'))
	toggle.dataset.text = key
	if (name) find(toggle, 'bdi', HTMLElement).textContent = toggle.title = name
	return {heading, toggle, key, rows: /** @type {HTMLElement[]} */ ([])}
}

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
		const listed = new Set(change.sections.flatMap(section => section.rooms ?? []))
		for (const [room, row] of rows) {
			if (listed.has(room)) continue
			rows.delete(room)
			if (change.left?.includes(room) && room !== state.room && row.querySelector('[href="#i-lock"]')) deleteDraft(room)
		}
		sections = change.sections.map(wanted => {
			const section = sections.find(({key}) => key === wanted.key) ?? sectionFor(wanted)
			section.rows = wanted.rooms?.flatMap(room => rows.get(room) ?? []) ?? []
			return section
		})
	}
	if (change.sections || change.rows) layOut()
	else arrange()
}

/** collapsed returns the keys of the collapsed sections. */
const collapsed = () => load('collapsed.' + state.page.user).split(' ').filter(Boolean)

/** @param {HTMLElement} child of the list. Its style hides it, because an update from the server keeps only that. */
export const isShown = child => !child.style.display

/** layOut decides what the list shows. A collapsed section keeps its unread rooms and the chosen one. */
function layOut() {
	const keys = collapsed()
	waiting = {children: [], shown: []}
	for (const section of sections) {
		const isExpanded = !keys.includes(section.key)
		const shown = section.rows.filter(row => isExpanded || row.matches('.unread') || row.dataset.room === state.room)
		section.toggle.setAttribute('aria-expanded', String(isExpanded))
		waiting.children.push(section.heading, ...section.rows)
		waiting.shown.push(section.heading, ...shown)
	}
	arrange()
}

/** showChosenRoom runs after the user has chosen another room, which a collapsed section may hide. */
export function showChosenRoom() {
	if (rows.size > 0 && collapsed().length > 0) layOut()
}

/** @param {string} key of a section that collapses or expands. If its rows are out of sight, the list scrolls to them. */
export function toggleSection(key) {
	const isExpanded = sections.some(section => section.key === key && section.toggle.matches('[aria-expanded=true]'))
	const isOutOfSight = key === direct.key && distanceToDirect() > list.clientHeight - direct.heading.offsetHeight
	const others = collapsed().filter(other => other !== key)
	const collapses = isExpanded && !isOutOfSight
	trySave('collapsed.' + state.page.user, (collapses ? [...others, key] : others).join(' '))
	stopAiming()
	layOut()
	if (isOutOfSight) list.scrollTop += distanceToDirect() - 2 * direct.heading.offsetHeight // below a heading and a pointer
}

/** distanceToDirect returns how far below the list's top edge the last heading would be, if it did not stick to the edges. */
function distanceToDirect() {
	const shown = findAll(list, ':scope > *').filter(isShown)
	const last = shown[shown.indexOf(direct.heading) - 1]
	return last.getBoundingClientRect().bottom - list.getBoundingClientRect().top
}

export function clearRoomList() {
	rows.clear()
	direct.rows = []
	sections = [direct]
	waiting = undefined
	hovered = null
	list.replaceChildren()
	showPointers()
}

/**
 * wouldDisplace reports whether showing other children could put another row where the user is about to click.
 * @param {HTMLElement[]} children
 */
function wouldDisplace(children) {
	if (aimingTimer) return true
	if (!hovered) return false
	const shown = findAll(list, ':scope > *').filter(isShown)
	const wouldScroll = list.scrollTop > 0 && children.length < shown.length
	const fixed = shown.slice(0, shown.indexOf(hovered) + 1)
	return wouldScroll || fixed.some((child, i) => child !== children[i])
}

/** arrange places the waiting children if it can. It moves as few as possible, because moving one loses its focus. */
function arrange() {
	if (waiting && !wouldDisplace(waiting.shown)) {
		const kept = new Set(waiting.children)
		const shown = new Set(waiting.shown)
		for (const child of findAll(list, ':scope > *')) {
			if (!kept.has(child)) child.remove()
		}
		let next = list.firstElementChild
		for (const child of waiting.children) {
			child.style.display = shown.has(child) ? '' : 'none'
			if (child === next) next = child.nextElementSibling
			else list.insertBefore(child, next)
		}
		waiting = undefined
		list.dispatchEvent(new Event('arranged'))
	}
	showPointers()
}

/** lowerEdge returns where the last heading covers the rows while it waits at the bottom, or else the list's end. */
function lowerEdge() {
	const {top, bottom, height} = direct.heading.getBoundingClientRect()
	const end = list.getBoundingClientRect().bottom
	return height > 0 && bottom > end - height ? top : end
}

/** rowsOutOfSight returns the rows that address the user, and are beyond each edge. One that waits counts as below. */
function rowsOutOfSight() {
	const height = direct.heading.offsetHeight // of every heading and pointer
	const top = list.getBoundingClientRect().top + height
	const bottom = lowerEdge()
	const marked = [...rows.values()].filter(row => row.querySelector('.for-user'))
	/** @param {HTMLElement} row */
	const middleOf = row => row.offsetHeight ? row.getBoundingClientRect().top + row.offsetHeight / 2 : Infinity
	const placed = marked.map(row => ({row, middle: middleOf(row)})).sort((a, b) => a.middle - b.middle)
	// A pointer covers one more row.
	const upper = placed.some(({middle}) => middle < top) ? top + height : top
	const lower = placed.some(({middle}) => middle > bottom) ? bottom - height : bottom
	return {
		above: placed.filter(({middle}) => middle < upper).map(({row}) => row).reverse(),
		below: placed.filter(({middle}) => middle > lower).map(({row}) => row),
	}
}

function showPointers() {
	$('rooms-below').style.bottom = list.getBoundingClientRect().bottom - lowerEdge() + 'px'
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
export function showIndicators({activity = '', threads, later, silenced}) {
	for (const count of findAll(document, '[data-activity]')) {
		count.textContent = activity
		count.className = activity ? 'badge for-user' : ''
	}
	for (const [name, count] of Object.entries({threads, later})) {
		find($('places'), `[data-count=${name}]`, HTMLElement).textContent = String(count ?? '')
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

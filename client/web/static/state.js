// What all modules know about the page.
/** @import {PageState, Reply} from '../protocol.js' */
import {$} from './dom.js'

/**
 * Where the user is. The server may not know it yet.
 * @typedef {object} ChosenPlace
 * @property {string} room or a placeholder
 * @property {string} label
 * @property {Readonly<Reply>} [thread] the root of the open thread. A URL lacks its user, which the server then supplies.
 * @property {boolean} [isBeside] the input belongs to the room, although a thread is open
 * @property {number} [linked] the message that a link names, until the server has found it. It may be in a thread.
 * @property {string} [failure] why the placeholder did not open. The input stays there until the user chooses a room.
 */

/** @type {Readonly<ChosenPlace>} */
let place = {room: '', label: ''}
let origin = place

/** @param {ChosenPlace} next is assigned. Only place.js may import this function, which ESLint enforces. */
export function setPlace({room, label, thread, isBeside, linked, failure}) {
	place = Object.freeze({room, label, thread, isBeside, linked, failure})
	if (!isPlaceholder(room)) origin = Object.freeze({room, label, thread, isBeside})
}

export const state = {
	/** @type {PageState} the server's last report; during a login, the one before */
	page: {
		user: '', name: '', picture: '', error: '', busy: false, taken: false, choice: 0, room: '', label: '', title: '', status: '', hue: 0,
		older: false, newer: false, missed: false,
	},
	/** The page is connected and logged in. */
	online: false,
	/** A frame is being applied, so a change is not the user's doing. */
	inFrame: false,
	/** Counts how often it has become online. */
	connections: 0,
	/** Why the server has no session for the page, if it has said so. */
	refusal: '',
	get place() { return place },
	get room() { return place.room },
	get label() { return place.label },
	get thread() { return place.thread },
	get inThread() { return !!place.thread && !place.isBeside },
	get failure() { return place.failure ?? '' },
	/** The last chosen place that is not a placeholder. */
	get origin() { return origin },
	/** Counts the user's choices of a room. */
	choice: 0,
	/** @type {Map<string, number>} the newest sequence number of each room that the page has displayed */
	lastSeqs: new Map(),
	/** The ID of the entry or the message that the user's previous Enter has posted or edited; see pending.Written. */
	written: '',
}

/** placeOf names the room, thread or link that has the input. Each has its own draft. */
export function placeOf({room, thread, isBeside, linked} = place) {
	if (linked) return `${room}/?${linked}`
	return thread && !isBeside ? `${room}/${thread.seq}` : room
}

/** targetOf returns the fields that direct an entry of the outbox to a place. */
export function targetOf({room, label, thread, isBeside, linked} = place) {
	const reply = isBeside ? undefined : thread
	return {room, label, reply, thread: !!reply, linked: reply?.user === '' ? reply.seq : linked}
}

export const newID = () => 'w' + [...crypto.getRandomValues(new Uint32Array(3))].map(n => n.toString(36)).join('')

export const pageID = newID()

/**
 * placeholderFor returns the name that stands for the room which a command such as /join will open. Whatever the user
 * writes until the server has named that room belongs to the placeholder, and waits.
 * @param {string} id of the command
 */
export const placeholderFor = id => '?' + id

/** @param {string} room */
export const isPlaceholder = room => room.startsWith('?')

/** hasStopped reports whether a failure or a question waits for the user. */
export const hasStopped = () => !!state.failure || !$('question').hidden

/** hasOpened reports whether the chosen room is known, or never will be without the user. */
export const hasOpened = () => !isPlaceholder(state.room) || hasStopped()

/** serverHasRoom reports whether the server's frames are about the room that the user has chosen. */
export const serverHasRoom = () => state.page.choice === state.choice && state.page.room === state.room

// What all modules know about the page.
/** @import {PageState, Reply, RoomLink} from '../protocol.js' */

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
	/** The room that the user has chosen, and to which the input belongs. The server may not know it yet. */
	room: '',
	label: '',
	/** @type {Reply | null} the root of the open thread, which is in that room */
	thread: null,
	/** The input belongs to that thread instead. */
	inThread: false,
	/** Counts the user's choices of a room. */
	choice: 0,
	/** @type {RoomLink} the last chosen room that is not a placeholder */
	origin: {room: '', label: ''},
	/** Why the chosen placeholder did not open. The input stays there until the user chooses a room. */
	failure: '',
	/** The message of the chosen room that the user has asked for, until the server has shown it, and the draft until then. */
	linked: {seq: 0, draft: ''},
	/** @type {Map<string, number>} the newest sequence number of each room that the page has displayed */
	lastSeqs: new Map(),
}

/**
 * placeOf names the chosen room or its open thread. Each place has its own draft and attachments.
 * @param {boolean} inThread
 */
export const placeOf = (inThread = state.inThread) => inThread && state.thread ? `${state.room}/${state.thread.seq}` : state.room

export const newID = () => 'w' + [...crypto.getRandomValues(new Uint32Array(3))].map(n => n.toString(36)).join('')

/**
 * placeholderFor returns the name that stands for the room which a command such as /join will open. Whatever the user
 * writes until the server has named that room belongs to the placeholder, and waits.
 * @param {string} id of the command
 */
export const placeholderFor = id => '?' + id

/** @param {string} room */
export const isPlaceholder = room => room.startsWith('?')

/** serverHasRoom reports whether the server's frames are about the room that the user has chosen. */
export const serverHasRoom = () => state.page.choice === state.choice && state.page.room === state.room

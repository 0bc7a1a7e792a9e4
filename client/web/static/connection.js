// The WebSocket: reconnecting, and noticing a dead network.
/** @import {Action, Frame} from '../protocol.js' */

/**
 * @typedef {object} Listener
 * @property {() => Action} hello returns the first action of a connection
 * @property {(frame: Frame) => void} frame
 * @property {(failures: number, isBlocked: boolean) => void} lost is told how many connections in a row have failed, and
 *   whether plain requests work nevertheless
 */

const connectTimeout = 10_000
const responseTimeout = 8000
const pingInterval = 5000
const keepAliveInterval = 25_000
const longestPress = 700

/** @type {Listener} */
let listener
/** @type {WebSocket | null} */
let socket = null
/** @type {Frame[] | null} the frames that wait for the end of a click */
let held = null
let deadline = 0
let retry = 0
let releaseTimer = 0
let failures = 0
/** How many frames the connection has received. */
let frames = 0
/** The gateway responded to a plain request after the previous failure. */
let isReachable = false
/** The number of the last call of ask, and of the last one that the server has answered completely. */
let asked = 0
let answered = 0

/** @param {Listener} to */
export function listen(to) {
	listener = to
	setInterval(() => {
		if (!document.hidden) send({do: 'ping'})
	}, pingInterval)
	setInterval(keepAlive, keepAliveInterval)
	// A click is lost if its target moves between the press and the release.
	addEventListener('pointerdown', () => holdFrames(longestPress), true)
	for (const type of ['pointerup', 'pointercancel']) addEventListener(type, () => holdFrames(30), true)
}

/**
 * keepAlive also runs in a hidden tab. Firefox moves to another address of the server's name only after a plain request
 * has failed, and would otherwise retry the WebSocket at a silent address.
 */
function keepAlive() {
	send({do: 'ping', canWait: document.hidden})
	fetch(import.meta.url, {method: 'HEAD', cache: 'no-store'}).catch(() => null)
}

/** connect replaces the connection, if there is one. */
export function connect() {
	close()
	frames = 0
	socket = new WebSocket(new URL('live', location.href).href.replace(/^http/, 'ws'))
	socket.onopen = () => send(listener.hello())
	socket.onmessage = e => receive(JSON.parse(e.data))
	socket.onclose = reconnect
	deadline = setTimeout(reconnect, connectTimeout)
}

/** close ends the connection until the next call of connect or checkConnection. */
export function close() {
	clearTimeout(retry)
	clearTimeout(deadline)
	deadline = 0
	held = null
	answered = asked
	if (!socket) return
	socket.onopen = socket.onmessage = socket.onclose = null
	socket.close(4000)
	socket = null
}

/** reconnect gives up on the connection, which a dead network would never close, and schedules the next attempt. */
function reconnect() {
	releaseFrames()
	if (!socket) return // One of those frames has closed it.
	close()
	failures++
	listener.lost(failures, failures > 2 && isReachable)
	if (failures > 1) probe()
	retry = setTimeout(connect, Math.min(100 * 2 ** failures, 5000) * (1 + Math.random()) / 2)
}

/** probe finds out whether only WebSockets fail, as behind a proxy that does not pass them. */
async function probe() {
	const signal = AbortSignal.timeout(responseTimeout)
	const response = await fetch('manifest.json', {method: 'HEAD', cache: 'no-store', signal}).catch(() => null)
	isReachable = !!response?.ok
}

/** checkConnection finds out soon whether the connection works, as after a phone was unlocked. */
export function checkConnection() {
	if (socket) send({do: 'ping'})
	else connect()
}

/**
 * send sends an action. The server responds to all but three, so silence means that the connection is dead.
 * @param {Action} action
 */
export function send(action) {
	flush()
	if (socket?.readyState !== WebSocket.OPEN) return
	socket.send(JSON.stringify({...action, frames}))
	if (!['view', 'input', 'pointer'].includes(action.do)) deadline ||= setTimeout(reconnect, responseTimeout)
}

/**
 * ask sends an action whose result the user's next key may choose from, such as a query; see type_ahead.js.
 * @param {Action} action
 */
export function ask(action) {
	if (socket?.readyState === WebSocket.OPEN) send({...action, ask: ++asked})
}

export const lastAsk = () => asked

/** isAnswered reports whether the results of ask are final. They are after the connection has ended. */
export const isAnswered = () => answered === asked

/** @param {number} number see frame.Answered */
export function setAnswered(number) {
	answered = number
}

/** @type {{action: Action, socket: WebSocket | null} | undefined} */
let deferred
let deferTimer = 0

/**
 * defer sends an action within a time, and before any other. Deferring another one meanwhile replaces it.
 * @param {Action} action
 * @param {number} milliseconds
 */
export function defer(action, milliseconds) {
	deferred = {action, socket}
	deferTimer ||= setTimeout(flush, milliseconds)
}

/** flush sends the deferred action, unless its connection is gone. */
export function flush() {
	const due = deferred
	clearTimeout(deferTimer)
	deferTimer = 0
	deferred = undefined
	if (due && due.socket === socket) send(due.action)
}

export const isDeferring = () => !!deferred

/** @param {Frame} frame */
function receive(frame) {
	frames++
	clearTimeout(deadline)
	deadline = 0
	isReachable = false
	if (!frame.refused) failures = 0
	if (held) held.push(frame)
	else listener.frame(frame)
}

/** @param {number} milliseconds */
function holdFrames(milliseconds) {
	held ??= []
	clearTimeout(releaseTimer)
	releaseTimer = setTimeout(releaseFrames, milliseconds)
}

function releaseFrames() {
	const waiting = held ?? []
	held = null
	for (const frame of waiting) listener.frame(frame)
}

// Tabs share the outbox, but each has its own session. An entry is sent only by the tab that holds it, and the other tabs'
// later entries wait for it; see entry_order.js. This module finds a new holder for the entries of a tab that is closed,
// frozen or offline. Hidden tabs throttle their timers, so tabs respond to a roll call instead of sending heartbeats.
/** @import {Entry} from '../protocol.js' */
import {send} from './connection.js'
import {entries, isHeld, rewrite} from './entries.js'
import {pageID, state} from './state.js'

/**
 * What a connected tab tells the others.
 * @typedef {object} TabMessage
 * @property {string} from
 * @property {boolean} [isCall] asks every connected tab to respond
 * @property {string[]} [absent] the holders that have not responded, with "" for those that have closed
 * @property {string} [heir] the tab that must adopt their entries
 */

/** How long a holder gets to respond, in milliseconds. */
const holderTimeout = 2000
/** Without a holder to wait for, the call only keeps two tabs from adopting the same entries. */
const electionTime = 200

const channel = new BroadcastChannel('px.tabs')
/** @type {Set<string>} the tabs that have spoken since this one has last called the roll */
const present = new Set()
let isCalling = false
/** @type {(due: Entry[]) => void} */
let resend = () => {}

/** @param {Omit<TabMessage, 'from'>} message */
const tell = message => channel.postMessage({...message, from: pageID})

const otherEntries = () => entries().filter(entry => !isHeld(entry) && !entry.failure)

/** @param {typeof resend} handler gets the entries to send on a new connection: at once, or when this tab adopts them */
export function resumeOutbox(handler) {
	resend = handler
	tell({})
	resend(entries().filter(isHeld))
	callRoll()
}

/** callRoll watches the other tabs for as long as they hold entries. */
export async function callRoll() {
	if (isCalling) return
	isCalling = true
	while (state.online && otherEntries().length) {
		const holders = [...new Set(otherEntries().map(entry => entry.heldBy ?? ''))]
		present.clear()
		tell({isCall: true})
		await new Promise(resolve => setTimeout(resolve, holders.some(Boolean) ? holderTimeout : electionTime))
		const absent = holders.filter(holder => !present.has(holder))
		const [heir] = [pageID, ...present].sort()
		if (heir === pageID) adopt(absent)
		else if (absent.length) tell({heir, absent})
	}
	isCalling = false
}

/** @param {string[]} absent tabs whose entries this one sends from now on */
function adopt(absent) {
	const due = otherEntries().filter(entry => absent.includes(entry.heldBy ?? ''))
	if (!state.online || !due.length) return
	for (const page of absent.filter(Boolean)) send({do: 'disconnect', page}) // A frozen tab keeps its connection.
	for (const entry of due) rewrite({...entry, heldBy: pageID})
	resend(due)
}

channel.addEventListener('message', (/** @type {MessageEvent<TabMessage>} */ {data}) => {
	present.add(data.from)
	if (data.isCall && state.online) tell({})
	if (data.heir === pageID) adopt(data.absent ?? [])
})
addEventListener('pagehide', () => {
	for (const entry of entries().filter(isHeld)) rewrite({...entry, heldBy: undefined})
})

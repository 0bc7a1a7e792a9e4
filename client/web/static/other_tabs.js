// Tabs share the outbox, but each has its own session, and a message that two sessions have cannot be taken back. This
// module leaves an entry to the tab that holds it, for as long as that tab responds.
/** @import {Entry} from '../protocol.js' */
import {entries, own, rewrite} from './entries.js'
import {pageID, state} from './state.js'

/** How long another tab gets to respond, in milliseconds. */
export const otherTabTimeout = 2000

/** An empty message asks which tabs are connected, and each responds with its pageID. */
const channel = new BroadcastChannel('px.tabs')
/** @type {Set<string | undefined>} the tabs that have responded to the last question */
const responders = new Set()
/** @type {Set<string>} the entries that other tabs held when this page connected */
let left = new Set()
/** @type {(due: Entry[]) => void} */
let resend = () => {}

const leftEntries = () => entries().filter(entry => left.has(entry.id) && !own.has(entry.id) && !entry.failure)

/** @param {typeof resend} handler gets the entries to send on a new connection: at once, or when their tab is gone */
export async function resumeOutbox(handler) {
	const {connections} = state
	const isHeld = (/** @type {Entry} */ {id, heldBy}) => !!heldBy && heldBy !== pageID && !own.has(id)
	resend = handler
	left = new Set(entries().filter(isHeld).map(entry => entry.id))
	resend(entries().filter(entry => !left.has(entry.id)))
	while (leftEntries().length) {
		responders.clear()
		channel.postMessage('')
		await new Promise(resolve => setTimeout(resolve, otherTabTimeout))
		if (!state.online || state.connections !== connections) return
		takeOver(entry => !responders.has(entry.heldBy))
	}
}

/** @param {(entry: Entry) => boolean} matches selects those to send of the entries that were left to other tabs */
export function takeOver(matches) {
	const due = left.size ? leftEntries().filter(matches) : []
	for (const {id} of due) left.delete(id)
	if (due.length) resend(due)
}

channel.addEventListener('message', ({data}) => {
	if (data) responders.add(data)
	else if (state.online) channel.postMessage(pageID)
})
// The next page need not wait for a response.
addEventListener('pagehide', () => {
	for (const entry of entries().filter(entry => entry.heldBy === pageID)) rewrite({...entry, heldBy: undefined})
})

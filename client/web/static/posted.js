// What follows when the user posts in this tab: the post scrolls into view, and a call that she has started opens.
import {isCommand, postsHere, startsCall} from './commands.js'
import {$} from './dom.js'
import {goToEnd} from './scroll.js'
import {showThreadEnd} from './thread.js'

/** The ID of the user's /call, until its card has arrived. Only the server knows the link. */
let startedCall = ''

/** @param {{id: string, text: string, thread?: boolean}} line has just been sent, and may post nothing */
export function showPosted({id, text, thread}) {
	if (startsCall(text)) startedCall = id
	if (thread) showThreadEnd()
	else if (!isCommand(text) || postsHere(text)) goToEnd()
}

/** openStartedCall must be called after new rows. If the browser blocks the new tab, the user has the card. */
export function openStartedCall() {
	const link = startedCall && document.querySelector(`[data-sent="${startedCall}"] .call a`)
	if (!(link instanceof HTMLAnchorElement)) return
	startedCall = ''
	open(link.href, '_blank', 'noreferrer')
}

$('composer').addEventListener('leaving', () => {
	startedCall = ''
})

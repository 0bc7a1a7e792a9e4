// What follows when the user posts in this tab: the post scrolls into view, and a call that she has started opens.
import {isCommand, postsHere, schedulesMessage, startsCall} from './commands.js'
import {$} from './dom.js'
import {showNotice} from './notices.js'
import {goToEnd} from './scroll.js'
import {showThreadEnd} from './thread.js'

/** The ID of the user's /call, until its card has arrived. Only the server knows the link. */
let startedCall = ''

/** @param {{id: string, text: string, thread?: boolean, failure?: string}} line has just been sent, and may post nothing */
export function showPosted({id, text, thread, failure}) {
	if (startsCall(text)) startedCall = id
	if (failure) showNotice('') // An earlier confirmation would seem to be for this line.
	if (thread) showThreadEnd()
	else if (failure || !isCommand(text) || postsHere(text) || schedulesMessage(text)) goToEnd()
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

// A site's preview can arrive seconds after its message, and would push the text below it away. Where the user has
// scrolled to, it therefore stays hidden until its message has left the screen.
import {$, findAll} from './dom.js'
import {restoreScroll, takeAnchors} from './scroll.js'

/** @param {Element} message */
const cardsOf = message => findAll(message, '.site')

/** @param {HTMLElement} scroller is ignored at its end, where a card is like a new message */
function messagesBeingRead(scroller) {
	if (scroller.scrollHeight - scroller.scrollTop - scroller.clientHeight < 8) return []
	const screen = scroller.getBoundingClientRect()
	return findAll(scroller, 'article').filter(message => {
		const {top, bottom} = message.getBoundingClientRect()
		return bottom > screen.top && top < screen.bottom
	})
}

const departures = new IntersectionObserver(changes => {
	for (const {target} of changes.filter(change => !change.isIntersecting)) {
		const anchors = takeAnchors()
		for (const card of cardsOf(target)) card.style.display = ''
		departures.unobserve(target)
		restoreScroll(anchors)
	}
})

/** watchCards returns a function that hides the cards that have arrived on the screen since the call. */
export function watchCards() {
	const messages = [$('conversation'), $('thread-scroller')].flatMap(messagesBeingRead)
	const known = messages.flatMap(cardsOf)
	return () => {
		for (const message of messages) {
			for (const card of cardsOf(message).filter(card => !known.includes(card))) {
				card.style.display = 'none'
				departures.observe(message)
			}
		}
	}
}

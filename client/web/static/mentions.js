// A mention shows a display name, but only its username mentions the user when the text is pasted.
import {closest, findAll} from './dom.js'

const named = '.reference[title]'

/**
 * showUsernames puts the typed text into the mentions within an element, and returns the function that undoes this.
 * @param {ParentNode} parent
 */
export function showUsernames(parent) {
	const swaps = findAll(parent, named).map(mention => ({mention, shown: [...mention.childNodes], typed: new Text(mention.title)}))
	for (const {mention, typed} of swaps) mention.replaceChildren(typed)
	return () => swaps.forEach(({typed, shown}) => typed.replaceWith(...shown))
}

document.addEventListener('copy', e => {
	const selection = getSelection()
	if (!selection?.rangeCount || closest(e.target, 'input, textarea')) return
	const range = selection.getRangeAt(0)
	const [first, last] = [range.startContainer, range.endContainer].map(node => closest(node.parentElement, named))
	if (first) range.setStartBefore(first)
	if (last) range.setEndAfter(last)
	setTimeout(showUsernames(document)) // The browser copies right after this event.
})

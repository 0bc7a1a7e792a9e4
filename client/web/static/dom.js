// Finding elements, and updating them in place.

/**
 * find returns the first element that matches a selector, which must exist and have the given type.
 * @template {Element} T
 * @param {ParentNode} parent
 * @param {string} selector
 * @param {new () => T} type
 */
export function find(parent, selector, type) {
	const element = parent.querySelector(selector)
	if (!(element instanceof type)) throw new Error(`the page has no ${selector}`)
	return element
}

/** @param {string} id of an element that must exist */
export const $ = id => find(document, '#' + id, HTMLElement)

/**
 * @param {ParentNode} parent
 * @param {string} selector
 */
export const findAll = (parent, selector) => [...parent.querySelectorAll(selector)].filter(e => e instanceof HTMLElement)

/**
 * closest returns the event target or its nearest ancestor that matches a selector.
 * @param {EventTarget | null} target
 * @param {string} selector
 */
export function closest(target, selector) {
	const element = target instanceof Element ? target.closest(selector) : null
	return element instanceof HTMLElement ? element : null
}

/** @param {string} id of a template with one element */
export function instantiate(id) {
	const {content} = find(document, '#' + id, HTMLTemplateElement)
	return find(document.importNode(content, true), '*', HTMLElement)
}

/** @param {string} html from the server */
export function parse(html) {
	const template = document.createElement('template')
	template.innerHTML = html
	return template.content
}

export const input = find(document, '#input', HTMLTextAreaElement)
export const dialog = find(document, '#panel', HTMLDialogElement)
export const touch = matchMedia('(pointer: coarse)')

/**
 * replaceInInput replaces a range of the input, with an input event, and leaves the cursor behind the new text. While the
 * input has the focus, the user can undo that.
 * @param {number} from
 * @param {number} to
 * @param {string} text
 */
export function replaceInInput(from, to, text) {
	input.setSelectionRange(from, to)
	if (document.activeElement === input && document.execCommand(text ? 'insertText' : 'delete', false, text)) return
	input.setRangeText(text, from, to, 'end')
	input.dispatchEvent(new Event('input'))
}

/** restoreCaret runs after a dialog closes. Chromium may return the focus to the input without a caret, and then ignores typing. */
export function restoreCaret() {
	if (document.activeElement !== input) return
	input.blur()
	input.focus({preventScroll: true})
}

/**
 * identityOf is equal for two nodes if one may be updated to the other. A control never changes its meaning.
 * @param {Node} node
 */
function identityOf(node) {
	if (!(node instanceof HTMLElement)) return node.nodeName
	const {room, seq, run, do: action, panel, text, keep, command} = node.dataset
	return JSON.stringify([node.nodeName, node.role, room, seq, run, action ?? command, panel, text, keep])
}

/**
 * update makes a node equal to wanted, but keeps the nodes that both have. Replacing them would lose the focus, the
 * selection, typed text and a click in progress. Inline styles, data-target, the state of details and elements with
 * data-keep belong to the page, and stay.
 * @param {Node} node
 * @param {Node} wanted
 */
export function update(node, wanted) {
	if (node.isEqualNode(wanted)) return
	if (!(node instanceof Element && wanted instanceof Element)) {
		node.nodeValue = wanted.nodeValue
		return
	}
	for (const name of node.getAttributeNames()) {
		if (!wanted.hasAttribute(name) && !['style', 'data-target', 'open'].includes(name)) node.removeAttribute(name)
	}
	for (const {name, value} of wanted.attributes) {
		if (node.getAttribute(name) !== value) node.setAttribute(name, value)
	}
	updateChildren(node, wanted)
}

/**
 * updateChildren is like update, for the children only.
 * @param {Element} parent
 * @param {Node} wanted
 */
export function updateChildren(parent, wanted) {
	const old = [...parent.childNodes].filter(node => !(node instanceof HTMLElement && 'keep' in node.dataset))
	const identities = old.map(identityOf)
	let next = 0
	for (const child of [...wanted.childNodes]) {
		const match = identities.indexOf(identityOf(child), next)
		if (match < 0 || match > next && child instanceof Text) { // White space must not displace elements.
			parent.insertBefore(child, old[next] ?? null)
			continue
		}
		for (const skipped of old.slice(next, match)) skipped.remove()
		update(old[match], child)
		next = match + 1
	}
	for (const rest of old.slice(next)) rest.remove()
}

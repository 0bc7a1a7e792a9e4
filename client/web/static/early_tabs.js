// The Tab key on a word that only the server can complete. The user types on, and the response replaces the word in the
// input or in the outbox. Such a Tab is stored as the text before it, so it has no effect once the user has changed
// that text.
/** @import {Completions} from '../protocol.js' */
import {send} from './connection.js'
import {input} from './dom.js'
import {entries, rewrite} from './entries.js'
import {isPlaceholder, state} from './state.js'

/** @type {string[]} for each pending completion, the input's text before the cursor */
let inputTabs = []
/** @type {{room: string, connection: number} | undefined} the only request without a response */
let request

/** addTab ends the word before the cursor with a space, as its completion will. */
export function addTab() {
	inputTabs.push(input.value.slice(0, input.selectionStart))
	input.setRangeText(' ', input.selectionStart, input.selectionEnd, 'end')
	input.dispatchEvent(new Event('input'))
	requestTab()
}

/** keepTabs drops the pending completions whose text has changed, and returns the others. */
export function keepTabs(tabs = inputTabs) {
	inputTabs = tabs.filter(tab => input.value.startsWith(tab + ' '))
	return inputTabs
}

/** requestTab asks the server about the oldest Tab whose room is known. */
export function requestTab() {
	if (!state.online || request?.connection === state.connections) return
	const texts = [...entries().filter(entry => !entry.failure), {room: state.room, tabs: keepTabs()}]
	const oldest = texts.find(({room, tabs}) => tabs?.length && !isPlaceholder(room))
	if (!oldest) return
	request = {room: oldest.room, connection: state.connections}
	send({do: 'tab', room: oldest.room, text: oldest.tabs?.[0]})
}

/**
 * completed returns a text with the first of some completions. Without one, the Tab's space stays only between two words.
 * @param {string} text
 * @param {Completions} completions
 */
function completed(text, {text: tab, word, list}) {
	if (!(text + ' ').startsWith(tab + ' ')) return text
	const rest = text.slice(tab.length + 1)
	if (list?.length) return tab.slice(0, -word.length) + list[0] + rest
	return /^[\p{L}\p{N}@#]/u.test(rest) ? text : tab + rest
}

/** @param {Completions} completions are the response to requestTab */
export function applyTab(completions) {
	const room = request?.room
	request = undefined
	const complete = (/** @type {string} */ text) => completed(text, completions)
	const others = (/** @type {string[]} */ tabs) => tabs.filter(tab => tab !== completions.text).map(complete)
	for (const entry of entries()) {
		if (entry.room !== room || !entry.tabs?.includes(completions.text)) continue
		const typed = entry.shown ?? entry.text
		const result = complete(typed).trimEnd()
		const text = entry.text.slice(0, -typed.length) + result
		rewrite({...entry, text, line: entry.line && text, shown: entry.shown && result, tabs: others(entry.tabs)})
	}
	if (room !== state.room || !keepTabs().includes(completions.text)) return
	inputTabs = others(inputTabs)
	const start = completions.text.length - completions.word.length
	const end = completions.text.length + 1
	const result = complete(input.value)
	const growth = result.length - input.value.length
	const [from, to] = [input.selectionStart, input.selectionEnd].map(at => at > start ? Math.max(start, at + growth) : at)
	input.setRangeText(result.slice(start, end + growth), start, end)
	input.setSelectionRange(from, to) // The browser would select the word if the cursor was at its end.
	input.dispatchEvent(new Event('input'))
}

input.addEventListener('input', () => keepTabs())

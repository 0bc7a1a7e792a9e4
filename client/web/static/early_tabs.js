// The Tab key on a word that only the server can complete. The user types on, and the response replaces the word in the
// input or in the outbox. Such a Tab is stored as the text before it, so it has no effect once the user has changed
// that text. Enter on an outdated list does the same, but sends that text if its word turns out to be complete.
/** @import {Completions, Entry} from '../protocol.js' */
import {isCommand} from './commands.js'
import {send} from './connection.js'
import {input, replaceInInput} from './dom.js'
import {entries, rewrite} from './entries.js'
import {showNotice} from './notices.js'
import {isPlaceholder, state} from './state.js'

/** @type {string[]} for each pending completion, the input's text before the cursor */
let inputTabs = []
/** @type {{room: string, connection: number} | undefined} the only request without a response */
let request

/** @type {Set<string>} the pending completions for which the key was Enter */
let enters = new Set()
/** @type {(text: string, entry?: Entry) => void} */
let handleExactWord = () => {}

/** @param {typeof handleExactWord} handler sends the start of an entry, or else of the input, as a line of its own */
export function onExactWord(handler) {
	handleExactWord = handler
}

/** @param {Completions} completions leave nothing for Enter to complete */
export const isExact = ({word, list, isPlain}) => isPlain || !list?.length || list.some(candidate => candidate.trim() === word)

/**
 * addTab ends the word before the cursor with a space, as its completion will.
 * @param {boolean} maySend the key sends the text if it has nothing to complete
 */
export function addTab(maySend = false) {
	const text = input.value.slice(0, input.selectionStart)
	inputTabs.push(text)
	if (maySend) enters.add(text)
	else enters.delete(text)
	replaceInInput(input.selectionStart, input.selectionEnd, ' ')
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

/**
 * @param {string} text is sent as the user had entered it
 * @param {string | undefined} room
 */
function sendExact(text, room) {
	const later = (/** @type {string[]} */ tabs) => tabs.filter(tab => tab.startsWith(text + ' '))
	for (const tab of later([...enters])) enters.add(tab.slice(text.length + 1))
	const entry = entries().find(entry => entry.room === room && entry.tabs?.includes(text))
	if (entry) {
		handleExactWord(text, {...entry, tabs: later(entry.tabs ?? [])})
	} else if (room === state.room && keepTabs().includes(text)) {
		inputTabs = later(inputTabs)
		handleExactWord(text)
	} else {
		showNotice('Not sent: you went on before the name was completed. The text is still in its draft.')
	}
}

/** sendEntered sends the input up to its last pending Enter, because the user is about to leave its place. */
export function sendEntered() {
	const text = keepTabs().findLast(tab => enters.has(tab))
	if (text && !isCommand(text)) handleExactWord(text)
}

/** @param {Completions} completions are the response to requestTab */
export function applyTab(completions) {
	const room = request?.room
	request = undefined
	if (enters.delete(completions.text) && isExact(completions)) return sendExact(completions.text, room)
	const complete = (/** @type {string} */ text) => completed(text, completions)
	const others = (/** @type {string[]} */ tabs) => tabs.filter(tab => tab !== completions.text).map(complete)
	enters = new Set(others([...enters]))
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
	replaceInInput(start, end, result.slice(start, end + growth))
	input.setSelectionRange(from, to)
	input.dispatchEvent(new Event('input')) // The list of completions depends on the cursor.
}

input.addEventListener('input', () => keepTabs())

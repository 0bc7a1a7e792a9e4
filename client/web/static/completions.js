// Completion of names, rooms, emoji and commands in the input.
/** @import {Completions} from '../protocol.js' */
import {commandsFor, descriptionOf, isCommand} from './commands.js'
import {ask, isAnswered} from './connection.js'
import {$, findAll, input, replaceInInput} from './dom.js'
import {addTab, isExact} from './early_tabs.js'
import {hasFix} from './intent.js'
import {isPlaceholder, state} from './state.js'

/** See maxCompletions in actions.go. */
const maxKnown = 8

const box = $('completions')
/** @type {Omit<Completions, 'names'> & {list: string[], names?: string[], wasListed?: boolean}} */
let offer = {text: '', word: '', list: []}
let chosen = 0
/** The user has chosen the highlighted row with the arrow keys, and has not typed since. */
let isPicked = false
/** The text whose list the user has closed, perhaps before it arrived. */
let dismissed = ''

const beforeCursor = () => input.value.slice(0, input.selectionStart).slice(-200)

/** lacksRoom reports whether a mention would complete for the previous room, because the chosen one is still opening. */
function lacksRoom() {
	return isPlaceholder(state.room) && !isCommand(input.value) && /[@＠]/.test(completable.exec(beforeCursor())?.[0] ?? '')
}

export function hideCompletions() {
	isPicked = false
	offer = {text: '', word: '', list: []}
	draw()
}

/** @param {Completions} completions are shown unless the user has typed on */
export function showCompletions(completions) {
	if (completions.text !== beforeCursor() || completions.text === dismissed) return
	// A later list for the same word leaves the rows up to the highlighted one in place.
	const isSameWord = completions.text === offer.text && completions.word === offer.word
	const kept = isSameWord || isPicked ? offer.list.slice(0, chosen + 1) : []
	const fresh = completions.list ?? []
	const list = [...new Set([...kept, ...fresh])]
	const names = list.map(text => completions.names[fresh.indexOf(text)] ?? offer.names?.[offer.list.indexOf(text)] ?? '')
	offer = {...completions, list, names}
	chosen = Math.max(completions.isPartial || completions.isPlain ? -1 : 0, kept.length - 1)
	draw()
}

/**
 * showKnown completes a mention or a room from the page: recent authors first, as the server will, and then the room list.
 * @param {string} text
 */
function showKnown(text) {
	const word = text.match(/(?:^|\s)([@#][\w-]*)$/)?.[1]
	if (!word || input.value.startsWith('/')) return // Each command has its own candidates.
	const rooms = findAll($('rooms'), 'a').map(link => link.dataset) // Only the server knows how to write a title.
		.flatMap(({room = '', label}) => room.includes('+') || (label === '#' + room && !room.includes('~')) ? room : [])
	const known = new Set([
		...findAll($('rows'), 'article[data-user]').reverse().map(message => '@' + message.dataset.user),
		...rooms.flatMap(room => room.includes('+') ? room.split('+').map(user => '@' + user) : '#' + room),
	])
	known.delete('@' + state.page.user)
	const typed = word.toLowerCase()
	const matches = [...new Set([typed, ...known])].filter(name => known.has(name) && name.startsWith(typed))
	const list = matches.slice(0, maxKnown).map(name => name + ' ')
	if (list.length) showCompletions({text, word, list, names: [], isPartial: true})
}

/** narrow removes the rows that the user has ruled out by typing on, until the server's next list arrives. */
function narrow() {
	const typed = beforeCursor().slice(offer.text.length - offer.word.length + 1).toLowerCase()
	const rows = offer.list.map((text, i) => [text, offer.names?.[i] ?? ''])
		.filter(row => row.join(' ').toLowerCase().includes(typed))
	offer = {...offer, list: rows.map(row => row[0]), names: rows.map(row => row[1]), wasListed: offer.wasListed || !!offer.list.length}
	chosen = -1
	draw()
}

function draw() {
	box.hidden = !offer.list.length
	box.replaceChildren(...offer.list.map((text, i) => {
		const option = document.createElement('div')
		option.id = 'completion-' + i
		option.textContent = text
		if (offer.names?.[i]) option.append(Object.assign(document.createElement('bdi'), {textContent: offer.names[i], className: 'hint'}))
		option.setAttribute('role', 'option')
		option.setAttribute('aria-selected', String(i === chosen))
		option.onclick = () => complete(i)
		return option
	}))
	box.classList.toggle('commands', offer.word.startsWith('/'))
	box.children[chosen]?.scrollIntoView({block: 'nearest'})
	if (offer.list[chosen]) input.setAttribute('aria-activedescendant', 'completion-' + chosen)
	else input.removeAttribute('aria-activedescendant')
}

/** @param {number} index */
function complete(index) {
	if (!beforeCursor().startsWith(offer.text)) return
	const length = offer.word.length + beforeCursor().length - offer.text.length // The user may have typed on.
	replaceInInput(input.selectionStart - length, input.selectionStart, offer.list[index])
}

/** awaitsList reports whether the server may have completions that the page lacks. */
function awaitsList() {
	const text = beforeCursor()
	const isMissing = text !== offer.text || !!offer.isPartial || !state.online || !isAnswered()
	return isMissing && completable.test(text) && text !== dismissed
}

/** hasOutrunList reports whether the user has ruled out all rows of the word's list, and the next list is on its way. */
function hasOutrunList() {
	const isSameWord = beforeCursor().startsWith(offer.text) && /^\S+$/.test(beforeCursor().slice(offer.text.length))
	return !!offer.wasListed && !offer.list.length && isSameWord && state.online
}

/** handleTabWithoutList reports whether the focus must stay. On the Send button, the next space would press it. */
function handleTabWithoutList() {
	if (!awaitsList() || hasFix()) return endsInName.test(beforeCursor()) || isCommand(input.value)
	addTab()
	return true
}

/**
 * handleCompletionKey reports whether a key in the input was meant for the list.
 * @param {KeyboardEvent} e
 * @param {boolean} enterSends
 */
export function handleCompletionKey(e, enterSends) {
	const {text, word, list} = offer
	const isCurrent = text === beforeCursor()
	const isListed = isExact({text, word: beforeCursor().slice(text.length - word.length), list, names: []})
	const expectsList = !isAnswered() && awaitsList() && endsInSignedWord.test(beforeCursor()) // Later words rarely have one.
	if (e.key === 'Escape' && (list.length || expectsList)) {
		dismissed = beforeCursor()
		hideCompletions()
		return true
	}
	const canComplete = list.length > 0 && ((isCurrent && (!offer.isPartial || isListed)) || isPicked)
	if (e.key === 'Tab' && !e.shiftKey && !canComplete) return handleTabWithoutList()
	const maySend = enterSends && input.selectionStart === input.value.length
	// An Enter that cannot send would wait as a Tab, and so complete whatever the word turns out to be.
	const mayBePlain = offer.isPlain || (!canComplete && !maySend && !endsInSignedWord.test(beforeCursor()))
	if (e.key === 'Enter' && mayBePlain && !isPicked) return false
	const entersOutrunList = e.key === 'Enter' && hasOutrunList()
	if (!list.length && !entersOutrunList) return false
	const accepts = e.key === 'Tab' || entersOutrunList || (e.key === 'Enter' && (isPicked || !isListed))
	if (e.key === 'ArrowUp' || e.key === 'ArrowDown') {
		isPicked = true
		chosen = (e.key === 'ArrowUp' ? Math.max(chosen, 0) + list.length - 1 : chosen + 1) % list.length
		draw()
	} else if (accepts && !e.shiftKey && canComplete) {
		complete(Math.max(chosen, 0))
	} else if (accepts && !e.shiftKey) { // The word may be a complete name that the list lacks.
		addTab(maySend)
	} else {
		return false
	}
	return true
}

/** A room, a user or an emoji before the cursor; see wordStart in Go. A display name may have up to three words. */
const completable = /((^|\s):[\w+-]{2,}|((^|[^!-~\p{sc=Latn}])[@#]|[＠＃])([\p{L}\p{M}\w-]*|(?<=[@＠])\S+( [\p{L}\p{M}'-]+){1,2}))$/u
const endsInSignedWord = /[@#:＠＃]\S*$/
const endsInName = /((^|[^!-~\p{sc=Latn}])[@#]|[＠＃])\S+$/u

/** refreshCompletions requests the list that a lost connection or an opening room has kept from the user. */
export function refreshCompletions() {
	if (document.activeElement === input && !isPicked && !dismissed) requestCompletions()
}

function requestCompletions() {
	const text = beforeCursor()
	isPicked = false
	dismissed = ''
	if (/^\/[\w-]*$/.test(text)) {
		const commands = commandsFor(text.toLowerCase())
		return showCompletions({text, word: text, list: commands.map(name => name + ' '), names: commands.map(descriptionOf)})
	}
	if (!completable.test(text) || lacksRoom()) return hideCompletions()
	ask({do: 'complete', text})
	narrow()
	showKnown(text)
}

input.addEventListener('input', requestCompletions)
input.addEventListener('blur', hideCompletions)
box.addEventListener('pointerdown', e => e.preventDefault()) // keeps a phone's keyboard open

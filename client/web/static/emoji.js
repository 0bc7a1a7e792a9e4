// The emoji picker, which is loaded on first use.
import {$, closest, dialog, find, findAll, input} from './dom.js'
import {run} from './outbox.js'
import {closePanel, search} from './panels.js'
import {state} from './state.js'

const query = find(document, '#query', HTMLInputElement)
const grid = document.createElement('div')
grid.className = 'emoji all'
grid.dataset.keep = ''
const actionButton = Object.assign(document.createElement('button'), {id: 'write-action', className: 'link'})
actionButton.dataset.keep = ''
/** @type {string[][]} each emoji, followed by its names */
let list = []
/** The message to react to, or 0 to write the emoji. */
let target = 0

/**
 * showEmoji fills the open dialog.
 * @param {number} seq
 */
export async function showEmoji(seq) {
	target = seq
	if (!list.length) list = await (await fetch(new URL('emoji.json', import.meta.url))).json()
	if (dialog.dataset.name !== 'emoji') return
	actionButton.textContent = `Write an action, such as “${state.page.user} waves”`
	$('panel-body').append(...target ? [] : [actionButton], grid)
	draw()
	if (search.enterPressed) grid.querySelector('button')?.click()
}

function draw() {
	const typed = query.value.toLowerCase().replace(/^[\s:]+|[\s:]+$/g, '')
	const words = typed.split(/[\s_]+/)
	/** @param {string[]} entry */
	const rank = entry => entry.includes(words.join('_')) ? 0 : entry.some(name => name.startsWith(words[0])) ? 1 : 2
	const found = list.filter(entry => words.every(word => entry.some(name => name.includes(word))))
	grid.replaceChildren(...found.sort((a, b) => rank(a) - rank(b)).map(([symbol, name], i) => {
		const button = document.createElement('button')
		button.textContent = symbol
		button.title = `:${name}:`
		button.tabIndex = i ? -1 : 0 // The arrow keys reach the others.
		return button
	}))
	if (!found.length) grid.textContent = 'No emoji has this name.'
}

/** @param {string} symbol */
function pick(symbol) {
	closePanel()
	if (target) return run(`/react #${target} ${symbol}`)
	input.setRangeText(symbol, input.selectionStart, input.selectionEnd, 'end')
	returnToInput()
}

/** writeAction makes the message one that is displayed as a sentence about its author. */
function writeAction() {
	closePanel()
	if (!input.value.startsWith('/me ')) input.value = '/me ' + input.value
	returnToInput()
}

function returnToInput() {
	input.dispatchEvent(new Event('input'))
	input.focus()
}

/** @param {KeyboardEvent} e */
function handleKey(e) {
	if (!grid.isConnected || e.isComposing) return
	const buttons = findAll(grid, 'button')
	const at = buttons.findIndex(button => button === e.target)
	const columns = getComputedStyle(grid).gridTemplateColumns.split(' ').length
	const step = new Map([['ArrowLeft', -1], ['ArrowRight', 1], ['ArrowUp', -columns], ['ArrowDown', columns]]).get(e.key)
	if (e.target === query && e.key === 'Enter') buttons[0]?.click()
	else if (e.target === query && e.key === 'ArrowDown') buttons[0]?.focus()
	else if (at >= 0 && step) (at + step < 0 ? query : buttons[at + step])?.focus()
	else return
	e.preventDefault()
	e.stopPropagation()
}

grid.addEventListener('click', e => {
	const symbol = closest(e.target, 'button')?.textContent
	if (symbol) pick(symbol)
})
actionButton.addEventListener('click', writeAction)
query.addEventListener('input', () => {
	if (grid.isConnected) draw()
})
dialog.addEventListener('keydown', handleKey, true)

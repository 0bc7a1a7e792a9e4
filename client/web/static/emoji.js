// The emoji picker, which is loaded on first use; see emoji.go.
import {$, closest, dialog, findAll, input, replaceInInput} from './dom.js'
import {react} from './reactions.js'
import {closePanel, query} from './panels.js'
import {state} from './state.js'
import {load, trySave} from './storage.js'
import {defers} from './type_ahead.js'

/** @typedef {{symbol: string, toned?: string, names: string[]}} Emoji */
/** @typedef {{name: string, icon: string, emoji: Emoji[]}} Category */

const maxRecent = 16
const tones = ['', '🏻', '🏼', '🏽', '🏾', '🏿']

/**
 * @param {'div' | 'h3' | 'button'} tag
 * @param {Partial<HTMLButtonElement>} properties
 * @returns {HTMLElement}
 */
const create = (tag, properties) => Object.assign(document.createElement(tag), properties)

const tabs = create('div', {className: 'emoji categories'})
const toneList = Object.assign(document.createElement('select'), {ariaLabel: 'Skin tone', title: 'Skin tone'})
const grid = create('div', {className: 'emoji all'})
const actionButton = create('button', {id: 'write-action', className: 'link'})
for (const element of [tabs, grid, actionButton]) element.dataset.keep = ''
toneList.append(...tones.map(tone => new Option('✋' + tone, tone)))

/** @type {{common: string[], categories: Category[]} | undefined} */
let file
/** @type {Category[]} the user's recent emoji, followed by those of the file */
let categories = []
/** @type {Map<string, Emoji>} */
let bySymbol = new Map()
/** What the grid was drawn from. */
let drawn = ''
/** The message to react to, or 0 to write the emoji. */
let target = 0

const recentSymbols = () => load('emoji.' + state.page.user).split(' ').filter(Boolean)

/**
 * showEmoji fills the open dialog.
 * @param {number} seq
 */
export async function showEmoji(seq) {
	target = seq
	file ??= await (await fetch(new URL('emoji.json', import.meta.url))).json()
	if (!file || dialog.dataset.name !== 'emoji') return
	bySymbol = new Map(file.categories.flatMap(category => category.emoji).map(entry => [entry.symbol, entry]))
	const recent = [...recentSymbols(), ...file.common].flatMap(symbol => bySymbol.get(symbol) ?? bySymbol.get(symbol + '\ufe0f') ?? [])
	categories = [{name: 'Recent and common', icon: '🕘', emoji: [...new Set(recent)].slice(0, maxRecent)}, ...file.categories]
	tabs.replaceChildren(...categories.map(({name, icon}, i) => {
		return create('button', {textContent: icon, title: name, ariaLabel: name, onclick: () => showCategory(i)})
	}))
	toneList.value = load('tone.' + state.page.user)
	actionButton.textContent = `Write an action, such as “${state.page.user} waves”`
	$('panel-body').append(tabs, grid)
	if (!target) { // Reactions have no skin tones.
		tabs.append(toneList)
		tabs.before(actionButton)
	}
	drawn = ''
	draw()
}

/** @param {number} index */
function showCategory(index) {
	query.value = ''
	draw()
	findAll(grid, 'h3')[index].scrollIntoView()
	findAll(grid, 'h3 + button')[index].focus({preventScroll: true})
}

/** @param {Emoji} entry */
function buttonFor({symbol, toned, names}) {
	const textContent = toned && toneList.value && !target ? toned.replaceAll(tones[1], toneList.value) : symbol
	return create('button', {textContent, value: symbol, title: `:${names[0]}:`, tabIndex: -1})
}

/** found returns the server's result, whose query may be outdated. */
const found = () => document.getElementById('found-emoji')?.dataset ?? {}

function draw() {
	const {for: searched = '', symbols = ''} = found()
	const isSearching = /[^\s:]/.test(query.value) && /[^\s:]/.test(searched)
	const wanted = JSON.stringify([isSearching && symbols, toneList.value])
	if (wanted === drawn) return // Replacing the buttons would lose the focus, and a click in progress.
	drawn = wanted
	$('panel-body').scrollTop = 0
	grid.replaceChildren(...isSearching
		? symbols.split(' ').flatMap(symbol => bySymbol.get(symbol) ?? []).map(buttonFor)
		: categories.flatMap(({name, emoji}) => [create('h3', {textContent: name}), ...emoji.map(buttonFor)]))
	const first = grid.querySelector('button')
	if (first) first.tabIndex = 0 // The arrow keys reach the others.
	else grid.append(create('h3', {textContent: 'No emoji was found.'}))
}

/** @param {HTMLButtonElement} button */
function pick({value, textContent}) {
	trySave('emoji.' + state.page.user, [...new Set([value, ...recentSymbols()])].slice(0, maxRecent).join(' '))
	closePanel()
	if (target) return react(target, value)
	input.focus()
	replaceInInput(input.selectionStart, input.selectionEnd, textContent ?? value)
}

/** writeAction makes the message one that is displayed as a sentence about its author. */
function writeAction() {
	closePanel()
	if (!input.value.startsWith('/me ')) input.value = '/me ' + input.value
	input.dispatchEvent(new Event('input'))
	input.focus()
}

/**
 * neighbourOf returns where an arrow key leads from an emoji.
 * @param {HTMLElement} button
 * @param {string} key
 */
function neighbourOf(button, key) {
	const buttons = findAll(grid, 'button')
	const candidates = key === 'ArrowUp' || key === 'ArrowDown' ? buttons.filter(b => b.offsetLeft === button.offsetLeft) : buttons
	const index = candidates.indexOf(button) + (key === 'ArrowUp' || key === 'ArrowLeft' ? -1 : 1)
	return index < 0 ? query : candidates[index]
}

/** @param {KeyboardEvent} e */
function handleKey(e) {
	if (!grid.isConnected || e.isComposing) return
	const button = closest(e.target, '.all button')
	const choosesResult = e.target === query && ['Enter', 'ArrowDown'].includes(e.key)
	const isOutdated = !!query.value && found().for !== query.value
	if (choosesResult && isOutdated) return void (defers(e) || e.preventDefault())
	if (e.target === query && e.key === 'Enter') grid.querySelector('button')?.click()
	else if (e.target === query && e.key === 'ArrowDown') grid.querySelector('button')?.focus()
	else if (button && e.key.startsWith('Arrow')) neighbourOf(button, e.key)?.focus()
	else return
	e.preventDefault()
	e.stopPropagation()
}

grid.addEventListener('click', e => {
	if (e.target instanceof HTMLButtonElement) pick(e.target)
})
toneList.addEventListener('change', () => {
	trySave('tone.' + state.page.user, toneList.value)
	draw()
})
actionButton.addEventListener('click', writeAction)
dialog.addEventListener('updated', () => grid.isConnected && draw())
dialog.addEventListener('keydown', handleKey, true)

// The user's reactions appear before the server has stored them. They are drawn over its rows, and taken off for each frame.
import {$, findAll} from './dom.js'
import {run} from './outbox.js'
import {state} from './state.js'

/** How long after its confirmation a reaction's row may arrive, in milliseconds. */
const rowDelay = 500

/** @typedef {{room: string, label: string, seq: number, emoji: string, on: boolean}} Reaction */
/** @type {Map<string, Reaction & {requested: boolean}>} by the ID of the command */
const pending = new Map()
/** @type {(() => void)[]} */
const undoings = []

/** @param {number} seq may be displayed both in the room and in its thread */
const messagesOf = seq => findAll($('chat'), `div[data-seq="${seq}"] > article`)

/**
 * @param {HTMLElement} message
 * @param {string} emoji
 */
const buttonFor = (message, emoji) => findAll(message, '.reactions > *, .answer > button').find(button => button.dataset.text === emoji)

/** @param {HTMLElement | undefined} button */
const isOn = button => button?.getAttribute('aria-pressed') === 'true'

/**
 * react adds the user's reaction to a message, or removes it.
 * @param {number} seq
 * @param {string} text
 */
export function react(seq, text) {
	const emoji = text.replaceAll('\uFE0F', '')
	const on = !messagesOf(seq).some(message => isOn(buttonFor(message, emoji)))
	const earlier = [...pending.values()].find(one => one.room === state.room && one.seq === seq && one.emoji === emoji)
	if (earlier) earlier.on = on // The command toggles what is stored, so it must wait for the earlier one.
	else request({room: state.room, label: state.label, seq, emoji, on})
	showReactions()
}

/** @param {Reaction} reaction */
function request(reaction) {
	const id = run(`/react #${reaction.seq} ${reaction.emoji}`, reaction)
	if (id) pending.set(id, {...reaction, requested: reaction.on})
}

/**
 * @param {string} id of a command that has ended
 * @param {string} failure
 */
export function settleReaction(id, failure) {
	const reaction = pending.get(id)
	if (!reaction) return
	setTimeout(() => {
		const wasToggled = pending.delete(id) && reaction.on !== reaction.requested
		if (wasToggled && !failure) request(reaction)
		showReactions()
	}, failure ? 0 : rowDelay)
}

export function hideReactions() {
	while (undoings.length) undoings.pop()?.()
}

export function showReactions() {
	hideReactions()
	for (const {room, seq, emoji, on} of pending.values()) {
		for (const message of room === state.room ? messagesOf(seq) : []) {
			const button = buttonFor(message, emoji)
			if (isOn(button) === on) continue
			const toggled = button ?? addButton(message, emoji)
			toggle(toggled)
			undoings.push(() => toggle(toggled))
		}
	}
}

/** @param {HTMLElement} button */
function toggle(button) {
	const counter = button.closest('.answer')?.querySelector('.votes') ?? button // A poll's answer stays at 0.
	counter.textContent = counter.textContent.replace(/\d+$/, count => String(Number(count) + (isOn(button) ? -1 : 1)))
	button.setAttribute('aria-pressed', String(!isOn(button)))
	button.hidden = counter.textContent.endsWith(' 0')
}

/**
 * @param {HTMLElement} message
 * @param {string} emoji
 */
function addButton(message, emoji) {
	const button = document.createElement('button')
	Object.assign(button.dataset, {do: 'react', text: emoji})
	button.textContent = emoji + '\uFE0F 0'
	const existing = message.querySelector('.reactions')
	const row = existing ?? Object.assign(document.createElement('div'), {className: 'reactions'})
	row.append(button)
	if (!existing) message.insertBefore(row, message.querySelector(':scope > :is(.replies, .toolbar)'))
	undoings.push(() => (existing ? button : row).remove())
	return button
}

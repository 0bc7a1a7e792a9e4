// The reactions and votes in the outbox are drawn over the server's rows, and taken off for each frame.
import {$, findAll} from './dom.js'
import {pendingEntries} from './entries.js'
import {showNotice} from './notices.js'
import {newEntry, post} from './outbox.js'
import {isPlaceholder, state} from './state.js'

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
	if (isPlaceholder(state.room)) return // The number would apply to the room that opens.
	const emoji = text.replaceAll('\uFE0F', '')
	const back = messagesOf(seq).some(message => isOn(buttonFor(message, emoji)))
	const line = `/react #${seq} ${emoji}`
	try {
		post({...newEntry(state, line), line, command: true, repeat: true, reaction: {seq, emoji, back}})
	} catch {
		showNotice('Not sent: the browser has no space to keep the reaction.')
	}
	showReactions()
}

export function hideReactions() {
	while (undoings.length) undoings.pop()?.()
}

export function showReactions() {
	hideReactions()
	for (const {seq, emoji, back} of pendingEntries().flatMap(entry => entry.reaction ?? [])) {
		for (const message of messagesOf(seq)) {
			const button = buttonFor(message, emoji)
			if (isOn(button) !== back) continue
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

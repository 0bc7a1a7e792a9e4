// The stored entries of the outbox, which outbox.js sends.
/** @import {Entry} from '../protocol.js' */
import {changeIn} from './commands.js'
import {pageID, state} from './state.js'
import {load, loadAll, trySave} from './storage.js'

/** @type {Set<string>} the captions whose files this page is uploading; see holdBack */
export const captions = new Set()
/** @type {Set<string>} the entries that this page has sent, unless the server has rejected them */
export const transmitted = new Set()

/**
 * @param {string} id
 * @returns {Entry | null}
 */
export const entryOf = id => JSON.parse(load('out.' + id) || 'null')

/** @returns {Entry[]} the user's entries, oldest first */
export const entries = () => loadAll('out.').map(text => JSON.parse(text || 'null'))
	.filter(entry => entry?.user === state.page.user).sort((a, b) => a.at - b.at)

/** @param {Entry} entry */
export const rewrite = entry => trySave('out.' + entry.id, JSON.stringify(entry))

/** @param {Entry} entry */
export const hasFailed = entry => !!entry.failure && !captions.has(entry.id)

/** @param {Entry} entry may be sent by this page; see other_tabs.js */
export const isHeld = entry => entry.heldBy === pageID

/** pendingEntries returns the chosen room's entries that will be stored or run without the user's help. */
export const pendingEntries = () => entries().filter(entry => entry.room === state.room && !hasFailed(entry) && !entry.question)

/** @param {Entry} entry may be an edit or a deletion; see changeIn */
export const changeOf = entry => entry.command ? changeIn(entry.line || entry.text) : undefined

/** @param {Entry} entry is an edit of a stored message that a later one replaces, so that its own failure is irrelevant */
export function isSuperseded(entry) {
	const {seq, text} = changeOf(entry) ?? {}
	const isLater = (/** @type {Entry} */ other) => other.at > entry.at && !other.failure && !other.question
	return !!seq && !!text && entries().some(other => other.room === entry.room && isLater(other) && changeOf(other)?.seq === seq)
}

/**
 * @param {Entry} message
 * @param {Entry} edit
 * @returns {Entry} the message with its new text, which must not become a command
 */
export function withEdit(message, {shown = '', tabs = []}) {
	const escape = (/** @type {string} */ text) => text.replace(/^\/(?!me )/, '//')
	const line = /^\s+\//.test(shown) ? shown : ''
	return {...message, text: escape(shown), line, tabs: tabs.map(escape)}
}

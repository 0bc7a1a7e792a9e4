// What the page must know about slash commands before the server has responded; see commandKinds in assets.go.
import {state} from './state.js'

/** The properties of each command, by its names. */
const commands = new Map(document.documentElement.dataset.commands?.split(' ').map(word => {
	const [name, kind, text, standard, last, external, lane] = word.split(':')
	return ['/' + name, {kind, text, standard, last, external, lane}]
}))

const standardNames = [...commands].filter(([name, {standard}]) => name === '/' + standard).map(([name]) => name)
const descriptions = document.documentElement.dataset.descriptions?.split('\n') ?? []

/** @param {string} text */
const commandIn = text => commands.get(text.trimStart().split(' ', 1)[0])

/** @param {string} text */
const kindOf = text => commandIn(text)?.kind ?? ''

/** @param {string} text is a command; see laneOf in assets.go */
export const laneOf = text => commandIn(text)?.lane ?? ''

/** @param {string} text */
const opensRoom = text => ['again', 'once', 'dm'].includes(kindOf(text))

/**
 * isCommand reports whether a line may be a command, known or not, unlike "//text", "/me" and paths.
 * @param {string} text
 */
export function isCommand(text) {
	const [, indentation, word, slash] = text.match(/^(\s*)(\/(?!me )[^\s/]*)(\/?)/) ?? []
	return commands.has(word) || (!!word && !slash && (!indentation || /^\/\p{L}/u.test(word)))
}

/** @param {string} text is a command that the user may run */
const isOffered = text => !state.page.external || !!commandIn(text)?.external

/** @param {string} word is completed to the standard names of commands, or else to aliases; see completeCommand in Go */
export function commandsFor(word) {
	const names = [...commands.keys()].filter(name => name.startsWith(word) && isOffered(name))
	const standard = names.filter(name => standardNames.includes(name))
	return standard.length ? standard : names
}

/** @param {string} name of a command, with its slash */
export const descriptionOf = name => descriptions[standardNames.indexOf('/' + commandIn(name)?.standard)]

/** @type {Record<string, string>} the panel that each line opens. An asterisk stands for its query, which may be empty. */
const panels = {
	'help *': 'help', 'rooms *': 'browse', 'search *': 'search', 'find *': 'find', mentions: 'mentions', threads: 'threads',
	'later list': 'later', pins: 'pins', set: 'settings', dnd: 'dnd', poll: 'poll', 'bot *': 'bots',
	schedule: 'schedule', 'schedule list': 'schedule',
}

/** @param {string} line may open a dialog or a search, which is returned with its query */
export function panelIn(line) {
	const command = commandIn(line)?.standard
	const args = line.replace(/^\S+\s*/, '')
	const name = panels[`${command} ${args}`.trim()] ?? panels[command + ' *']
	if (!name || !line.startsWith('/') || !isOffered(line)) return undefined
	if (name === 'help' && commands.has('/' + args)) return {name, text: '/' + args}
	return {name, text: command + ' *' in panels ? args : ''}
}

/** @param {string} line may edit or delete a message. The result has its number or 0, and its new text or "". */
export function changeIn(line) {
	const [, seq = 0, text = ''] = line.match(/^\S+(?: +#(\d+)(?= |$))? *([^]*)/) ?? []
	const command = commandIn(line)?.standard
	if (command === 'delete') return {seq: Number(seq || text) || 0, text: ''}
	return command === 'edit' && text ? {seq: Number(seq), text} : undefined
}

/** @param {string} text is a command that names no message, and would act on one that the user has just sent */
export const mayMeanLastMessage = text => !!commandIn(text)?.last && !/^\S+ +#\d/.test(text)

/** @param {string} text is an unknown command, or one that opens a room but names none */
export function isIncomplete(text) {
	const lacksRoom = opensRoom(text) && !text.includes(' ')
	return text.startsWith('/') && isCommand(text) && (!commandIn(text) || lacksRoom)
}

/** @param {string} text is a command that may post a message in its room */
export const postsMessage = text => ['reply', 'also', 'dm', 'poll', 'call'].includes(commandIn(text)?.standard ?? '')

/** @param {string} text is a command that posts where it is typed. The server scrolls for /dm and /share. */
export const postsHere = text => postsMessage(text) && kindOf(text) !== 'dm'

/** @param {string} text */
export const startsCall = text => commandIn(text)?.standard === 'call'

/** @param {string} text is a command that can have a message or a comment */
export const carriesText = text => !!commandIn(text)?.text

/** @param {string} text is a command with words that the user would otherwise have to write again */
export function hasText(text) {
	const words = text.trim().split(/\s+/).length
	return isCommand(text) && words > ({all: 1, rest: 2}[commandIn(text)?.text ?? 'all'] ?? Infinity)
}

/** @param {string} text that was pasted. It gets the slash that it would lose, unless it may be a command; see syntax.EscapePaste. */
export const escapePaste = text => /^\/(?!\p{L})/u.test(text) && (isIncomplete(text) || text[1] === '/') ? '/' + text : text

/** @param {string} text */
export const isSchedule = text => commandIn(text)?.standard === 'schedule'

/** @param {string} text is a /schedule with a new message */
export const schedulesMessage = text => isSchedule(text) && !/^\S+( +(list|edit|move|send|resume|cancel)\b|\s*$)/.test(text)

/** @param {string} text */
export function isRepeatable(text) {
	if (isSchedule(text)) return !/^\S+ +(move|send|resume) /.test(text) // These could undo another device's change.
	return ['again', 'dm'].includes(kindOf(text)) || !!changeIn(text)?.text || !!changeIn(text)?.seq
}

/** @param {string} text */
const postsInNamedRoom = text => kindOf(text) === 'dm' && /^\S+ +#/.test(text)

/** @param {string} text is a command that posts in a room without opening it */
export const postsElsewhere = text => postsInNamedRoom(text) || commandIn(text)?.standard === 'share'

/** @param {string} text */
export const needsNoRoom = text => kindOf(text) === 'anywhere' || postsInNamedRoom(text)

/**
 * placeIn returns the place to which a line leads, as the user wrote it, or "" if it leads nowhere.
 * @param {string} text
 */
export function placeIn(text) {
	if (kindOf(text) === 'thread') return /^\S+( +#?\d+)?$/.test(text) ? 'Thread' : ''
	return opensRoom(text) && !postsInNamedRoom(text) ? text.match(/^\s*\S+ +(?:"([^"]+)|(\S+))/)?.slice(1).join('') ?? '' : ''
}

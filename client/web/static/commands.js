// What the page must know about slash commands before the server has responded; see commandKinds in assets.go.

/** The properties of each command, by its names. */
const commands = new Map(document.documentElement.dataset.commands?.split(' ').map(word => {
	const [name, kind, text, dialog, last] = word.split(':')
	return ['/' + name, {kind, text, dialog, last}]
}))

/** @param {string} text */
const commandIn = text => commands.get(text.trimStart().split(' ', 1)[0])

/** @param {string} text */
const kindOf = text => commandIn(text)?.kind ?? ''

/**
 * isCommand reports whether a line may be a command, known or not, unlike "//text", "/me" and paths.
 * @param {string} text
 */
export function isCommand(text) {
	const [, indentation, word, slash] = text.match(/^(\s*)(\/(?!me )[^\s/]*)(\/?)/) ?? []
	return commands.has(word) || (!!word && !slash && (!indentation || /^\/\p{L}/u.test(word)))
}

/** @param {string} text is exactly the name of a command */
export const isKnownCommand = text => commands.has(text)

/** @param {string} text is a command that may open a dialog or a search, which then gets the next keys */
export const mayOpenDialog = text => !!commandIn(text)?.dialog

/** @param {string} text is a command that names no message, and would act on one that the user has just sent */
export const mayMeanLastMessage = text => !!commandIn(text)?.last && !/^\S+ +#\d/.test(text)

/** @param {string} text is an unknown command, or one that opens a room but names none */
export function isIncomplete(text) {
	const lacksRoom = ['again', 'once', 'dm'].includes(kindOf(text)) && !text.includes(' ')
	return text.startsWith('/') && isCommand(text) && (!commandIn(text) || lacksRoom)
}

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
export const isRepeatable = text => ['again', 'dm'].includes(kindOf(text))

/** @param {string} text */
const postsInNamedRoom = text => kindOf(text) === 'dm' && /^\S+ +#/.test(text)

/** @param {string} text */
export const needsNoRoom = text => kindOf(text) === 'anywhere' || postsInNamedRoom(text)

/**
 * placeIn returns the place to which a line leads, as the user wrote it, or "" if it leads nowhere.
 * @param {string} text
 */
export function placeIn(text) {
	if (isCommand(text) && !commandIn(text)) return text.trim().split(/\s/, 1)[0] // It may have meant another room.
	if (kindOf(text) === 'thread') return /^\S+( +#?\d+)?$/.test(text) ? 'Thread' : ''
	const opens = isRepeatable(text) || kindOf(text) === 'once'
	return opens && !postsInNamedRoom(text) ? text.match(/^\s*\S+ +(?:"([^"]+)|(\S+))/)?.slice(1).join('') ?? '' : ''
}

// What the page must know about slash commands before the server has responded; see commandKinds in assets.go.

/** @type {Map<string, string>} the kind of each command, by its names */
const kinds = new Map(document.documentElement.dataset.commands?.split(' ').map(word => {
	const [name, kind] = word.split(':')
	return [name, kind]
}))

/**
 * nameIn returns the word after the slash, or "" for a message: also for "//text", "/me" and paths.
 * @param {string} text
 */
const nameIn = text => (text.match(/^\/(?!me )([^\s/]+)(\s|$)/) ?? text.match(/^\s+\/(?!me )(\p{L}+)( |$)/u))?.[1] ?? ''

/** @param {string} text */
export const isCommand = text => !!nameIn(text)

/** @param {string} text is an unknown command, or one that opens a room but names none */
export function isIncomplete(text) {
	const kind = kinds.get(nameIn(text))
	const lacksRoom = ['again', 'once', 'dm'].includes(kind ?? '') && !text.includes(' ')
	return text.startsWith('/') && isCommand(text) && (kind === undefined || lacksRoom)
}

/** @param {string} text */
export const isRepeatable = text => ['again', 'dm'].includes(kinds.get(nameIn(text)) ?? '')

/** @param {string} text */
const postsInNamedRoom = text => kinds.get(nameIn(text)) === 'dm' && /^\S+ +#/.test(text)

/** @param {string} text */
export const needsNoRoom = text => kinds.get(nameIn(text)) === 'anywhere' || postsInNamedRoom(text)

/**
 * placeIn returns the place to which a line leads, as the user wrote it, or "" if it leads nowhere.
 * @param {string} text
 */
export function placeIn(text) {
	if (kinds.get(nameIn(text)) === 'thread') return /^\S+( +#?\d+)?$/.test(text) ? 'Thread' : ''
	const opens = isRepeatable(text) || kinds.get(nameIn(text)) === 'once'
	return opens && !postsInNamedRoom(text) ? text.match(/^\s*\S+ +(?:"([^"]+)|(\S+))/)?.slice(1).join('') ?? '' : ''
}

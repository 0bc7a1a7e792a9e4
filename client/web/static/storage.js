// The browser's storage, which all tabs share. Its keys outlive a build, and must stay readable:
//
//	name                 the user who is signed in
//	invitation           the code of an opened invitation, until single sign-on has ended
//	out.ID               an entry of the outbox
//	draft.USER.ROOM      unsent text; ROOM/NUMBER for a thread. See placeOf and displacedIn for other suffixes.
//	context.USER.ROOM    the reply or edit in progress
//	file.USER.ID         the place and the name of a file that an open tab has attached to a draft
//	pasted.USER.ROOM     the draft's first word, if that was pasted and begins with a slash
//	restored.USER.ROOM   the entry whose text is the draft, if it may have been posted
//	marks.USER           read positions
//	room.USER            the room that was opened last
//	push.USER            "on" or "off": whether this browser should get push notifications
//	emoji.USER           the emoji that were picked last, separated by spaces
//	tone.USER            the skin tone for emoji
//	offered.USER         the offers that the user has answered
//	collapsed.USER       the keys of the room list's collapsed sections, separated by spaces
//	moved                "yes": do not look for a sign-in at the server's old URLs
//	taken                set for a moment, to tell other tabs of a change; see take_back.js
//	sounded              when a tab last played the sound for a mention

const prefix = 'px.'

/** hasStorage is false if the browser blocks cookies. The other functions then throw. */
export function hasStorage() {
	try {
		localStorage.getItem(prefix)
		return true
	} catch {
		return false
	}
}

/** @param {string} key */
export const load = key => localStorage.getItem(prefix + key) ?? ''

/**
 * save stores a value, or removes the key if the value is empty. It throws if the browser has no space.
 * @param {string} key
 * @param {string} value
 */
export function save(key, value) {
	if (value) localStorage.setItem(prefix + key, value)
	else localStorage.removeItem(prefix + key)
}

/**
 * trySave is like save, but reports a failure instead of throwing.
 * @param {string} key
 * @param {string} value
 */
export function trySave(key, value) {
	try {
		save(key, value)
		return true
	} catch {
		return false
	}
}

/** @param {string} start of the keys that are returned */
export const keysOf = start => Object.keys(localStorage).filter(key => key.startsWith(prefix + start)).map(key => key.slice(prefix.length))

/** @param {string} start of the keys whose values are returned */
export const loadAll = start => keysOf(start).map(load)

/** @param {(user: string) => boolean} matches selects the users whose drafts, outbox and read positions are deleted */
export function removeUsers(matches) {
	for (const [key, value] of Object.entries(localStorage)) {
		const [, kind, rest] = key.split('.')
		const user = kind === 'out' ? JSON.parse(value).user : rest
		if (key.startsWith(prefix) && user && matches(user)) localStorage.removeItem(key)
	}
}

// Video and audio in messages. The browser's own controls play them; see media.go for the requests.
import {showNotice} from './notices.js'

/** @type {HTMLMediaElement | undefined} the player that was started last */
let current

/**
 * unload ends a player's download, and replaces it with one that starts at the same position.
 * @param {HTMLMediaElement} player
 */
function unload(player) {
	const fresh = player.cloneNode()
	const hadFocus = player === document.activeElement
	if (!(fresh instanceof HTMLMediaElement)) return
	fresh.currentTime = player.ended ? 0 : player.currentTime
	player.replaceWith(fresh)
	if (hadFocus) fresh.focus({preventScroll: true})
	player.removeAttribute('src')
	player.load()
}

/**
 * handle keeps at most one player loaded, because even a paused one uses one of the user's few concurrent transfers.
 * @param {string} event is "play" or "error"
 * @param {HTMLMediaElement} player
 */
export function handle(event, player) {
	if (event === 'error') {
		showNotice(`Cannot play ${player.ariaLabel}. Try again, or select its name to download it.`)
		return unload(player)
	}
	if (current && current !== player) unload(current)
	current = player
	if (!(player instanceof HTMLVideoElement)) return
	if (player.readyState) checkPicture(player)
	else player.addEventListener('loadedmetadata', () => checkPicture(player), {once: true})
}

/**
 * checkPicture explains a black picture. A browser that lacks a video's codec plays its sound, and reports no error.
 * @param {HTMLVideoElement} player
 */
function checkPicture(player) {
	if (!player.videoWidth) showNotice(`This browser can play only the sound of ${player.ariaLabel}. Select its name to download it.`)
}

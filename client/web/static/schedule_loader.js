// Keys that follow a click in "Send later" could overtake a dynamic import, and be lost in the dialog. This module keeps
// schedule.js once it is loaded, so that the buttons act at once.

/** @type {{activate: (button: HTMLElement) => void} | undefined} */
let loaded

export const loadSendLater = () => import('./schedule.js').then(module => loaded = module)

/** @param {HTMLElement} button */
export async function activateInSendLater(button) {
	const module = loaded ?? await loadSendLater()
	module.activate(button)
}

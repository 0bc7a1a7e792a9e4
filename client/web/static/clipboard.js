// Copying text, also on pages without HTTPS.

/**
 * writeClipboard reports whether the browser has allowed it. If not, the user is shown the text to copy.
 * @param {string} text
 */
export async function writeClipboard(text) {
	try {
		await navigator.clipboard.writeText(text)
		return true
	} catch { // Pages without HTTPS have only the older interface.
		document.oncopy = e => {
			e.preventDefault()
			e.clipboardData?.setData('text/plain', text)
		}
		const copied = document.execCommand('copy')
		document.oncopy = null
		if (!copied) prompt('Copy this:', text)
		return copied
	}
}

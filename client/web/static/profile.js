// Choosing a profile picture. The page loads this module on first use.
import {send} from './connection.js'
import {$} from './dom.js'
import {hideFailure, showFailure} from './forms.js'
import {showNotice} from './notices.js'
import {state} from './state.js'

// The limits of comms/picture.go.
const maxPixels = 256
const maxBytes = 64 << 10

/**
 * squareOf returns the middle of a picture as a small JPEG file. Drawing it on a canvas removes all metadata, such as
 * the location.
 * @param {Blob} file
 */
async function squareOf(file) {
	const picture = await createImageBitmap(file).catch(() => null)
	const canvas = Object.assign(document.createElement('canvas'), {width: maxPixels, height: maxPixels})
	const context = canvas.getContext('2d')
	if (!picture || !context) throw new Error('This file is not a picture that the browser can read.')
	const side = Math.min(picture.width, picture.height)
	context.fillStyle = '#fff' // JPEG has no transparency
	context.fillRect(0, 0, maxPixels, maxPixels)
	context.imageSmoothingQuality = 'high'
	context.drawImage(picture, (picture.width - side) / 2, (picture.height - side) / 2, side, side, 0, 0, maxPixels, maxPixels)
	for (const quality of [.9, .6, .3]) {
		/** @type {Blob | null} */
		const jpeg = await new Promise(resolve => canvas.toBlob(resolve, 'image/jpeg', quality))
		if (jpeg && jpeg.size <= maxBytes) return jpeg
	}
	throw new Error('The browser could not make the picture small enough.')
}

/** @param {Blob} file becomes the user's picture */
export async function setPicture(file) {
	const progress = Object.assign(document.createElement('p'), {className: 'hint', role: 'status'})
	progress.dataset.keep = ''
	progress.append('Saving the picture… ', Object.assign(document.createElement('progress'), {ariaLabel: 'Upload'}))
	hideFailure()
	$('panel-body').append(progress)
	try {
		const body = await squareOf(file)
		const response = await fetch('picture?user=' + state.page.user, {method: 'POST', body}).catch(() => null)
		const isFromPx = response?.headers.get('Content-Type')?.startsWith('text/plain')
		if (!response?.ok) throw new Error(response && isFromPx ? await response.text() : 'The picture was not saved. Try again.')
		send({do: 'refresh'})
	} catch (error) {
		const failure = error instanceof Error ? error.message : String(error)
		showFailure(progress, failure)
		showNotice(failure) // The user may have closed the dialog.
	} finally {
		progress.remove()
	}
}

// Uploading one file; see files.go. Like a message, an upload waits for the connection and survives an outage.
import {state} from './state.js'

/** An upload that makes no progress for this long starts again. The server gives up sooner. */
const stallTimeout = 120_000
/** How often an upload may fail while the page is connected, as it does if a proxy rejects the file. */
const maxFailures = 4

/** @param {number} milliseconds */
const sleep = milliseconds => new Promise(resolve => setTimeout(resolve, milliseconds))

/**
 * upload returns the text and the file of the message to post, or throws an error for the user.
 * @param {string} url
 * @param {Blob} content
 * @param {HTMLProgressElement} progress
 * @param {AbortSignal} signal
 * @returns {Promise<{text: string, file: unknown}>}
 */
export async function upload(url, content, progress, signal) {
	for (let failures = 1; ; failures++) {
		while (!state.online && !signal.aborted) await sleep(200)
		signal.throwIfAborted()
		const {connections} = state
		const request = await attempt(url, content, progress, signal)
		signal.throwIfAborted()
		if (request.status === 200) return JSON.parse(request.responseText)
		const isTemporary = request.status === 0 || request.status === 429 || request.status >= 500
		await sleep(isTemporary ? 1000 * failures : 300) // The page may not have noticed an outage yet.
		if (!state.online || state.connections !== connections) failures = 0
		else if (!isTemporary || failures === maxFailures) throw new Error(reasonOf(request))
	}
}

/** @param {XMLHttpRequest} request that has failed */
function reasonOf(request) {
	if (request.getResponseHeader('Content-Type')?.startsWith('text/plain')) return request.responseText
	return request.status === 413 ? 'the server or its proxy rejects files of this size' : 'the connection failed'
}

/**
 * @param {string} url
 * @param {Blob} content
 * @param {HTMLProgressElement} progress
 * @param {AbortSignal} signal
 * @returns {Promise<XMLHttpRequest>} which, unlike fetch, reports the progress of an upload
 */
function attempt(url, content, progress, signal) {
	const request = new XMLHttpRequest()
	const abort = () => request.abort()
	let stall = setTimeout(abort, stallTimeout)
	progress.value = 0
	request.upload.onprogress = e => {
		progress.value = e.loaded / e.total
		clearTimeout(stall)
		stall = setTimeout(abort, stallTimeout)
	}
	signal.addEventListener('abort', abort)
	return new Promise(resolve => {
		request.onloadend = () => {
			clearTimeout(stall)
			resolve(request)
		}
		request.open('POST', url)
		request.send(content)
	})
}

// Carries a sign-in over after a change of the server's URL; see move.go.
import {$} from './dom.js'
import {keysOf, load, trySave} from './storage.js'

const urls = $('login').dataset.urls ?? ''
const [newURL, ...oldURLs] = urls.split(' ')
const probeTimeout = 4000

/**
 * works keeps a browser from leaving for a name that has no DNS record or certificate.
 * @param {string} url
 */
async function works(url) {
	const request = fetch(url + '/move/urls', {signal: AbortSignal.timeout(probeTimeout)})
	return await request.then(response => response.text()).catch(() => '') === urls
}

/** @param {string} from */
function start(from) {
	location.replace(`${newURL}/move?from=${encodeURIComponent(from)}${location.hash}`)
	return true
}

/**
 * move leaves an old URL, or looks there for the sign-in of a new visitor. It reports whether the page is leaving.
 * @param {boolean} onlyLeave
 */
export async function move(onlyLeave) {
	if (oldURLs.includes(location.origin)) {
		const draft = load(`draft.${load('name')}.${location.hash.slice(1).replace('/thread/', '/')}`)
		const hasUnsent = !!draft || keysOf('out.').length > 0 // The storage stays behind.
		if (hasUnsent || !await works(newURL)) return false
		trySave('name', '') // If the server returns to this URL, the page must look for the sign-in again.
		return start(location.origin)
	}
	if (onlyLeave || location.origin !== newURL || load('name') || load('moved')) return false
	for (const old of oldURLs) {
		if (sessionStorage.getItem('px.tried.' + old)) continue
		sessionStorage.setItem('px.tried.' + old, 'yes')
		if (await works(old)) return start(old)
	}
	return false
}

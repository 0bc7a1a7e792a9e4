// The service worker, which displays notifications while no page is open, and replaces the browser's error page while
// the server is unreachable. It caches nothing, so it cannot serve an old build or keep a user's data. Browsers keep it
// across upgrades of px, and package shard/push writes its input, so the format of a notice must stay readable.

/** @typedef {{title?: string, body?: string, tag?: string, navigate?: string}} Notice */

const worker = /** @type {ServiceWorkerGlobalScope} */ (/** @type {unknown} */ (self))

/** How long after a reminder the same one can arrive from the page or by push, in milliseconds. */
const reminderOverlap = 30_000

/** @param {{title?: string, body?: string}} notice from the page, or from a shard */
const isReminder = ({title, body = ''}) => title === 'Reminder' || /^Reminder: /m.test(body)

/** @param {Notice} notice */
async function show({title, body = 'You have a new message.', tag = '', navigate}) {
	// A notification replaces the earlier one for its room. It rings again unless both announce the same event.
	const earlier = await worker.registration.getNotifications({tag}).catch(() => [])
	/** @param {Notification & {timestamp?: number}} shown */
	const isRecentReminder = shown => isReminder(shown) && Date.now() - (shown.timestamp ?? 0) < reminderOverlap
	const sameMessage = earlier.filter(shown => shown.data === navigate)
	const isRepeated = isReminder({title, body}) ? sameMessage.some(isRecentReminder) : sameMessage.length > 0
	const options = {body, tag, renotify: !!tag && !isRepeated, data: navigate, icon: 'icon.png'}
	await worker.registration.showNotification(title || 'px', options)
}

/**
 * parse never fails, because Safari ends a subscription whose pushes display nothing.
 * @param {PushMessageData | null} data
 * @returns {{notification?: Notice, app_badge?: number}}
 */
function parse(data) {
	try {
		return data?.json() ?? {}
	} catch {
		return {}
	}
}

/** @param {string} url */
const isPage = url => url.split(/[?#]/)[0] === worker.registration.scope

async function findPage() {
	const windows = await worker.clients.matchAll({type: 'window', includeUncontrolled: true})
	return windows.find(({url}) => isPage(url))
}

/** renewSubscription requires a page, because only a page is logged in. A page also renews when it loads. */
async function renewSubscription() {
	const page = await findPage()
	if (page) return page.postMessage(null)
	return show({body: 'Open px to keep receiving notifications.', tag: 'px:renew'})
}

/** @param {unknown} link from a notice; only its fragment counts, so that no notification leads to another site */
async function openLink(link) {
	const hash = String(link).match(/#[^=]*$/)?.[0] ?? ''
	const page = await findPage()
	if (!page) return worker.clients.openWindow(worker.registration.scope + hash)
	page.postMessage(hash)
	return page.focus()
}

/** The page reloads itself once the server responds, which keeps the room in the address. */
const offlinePage = `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>Offline</title>
<style>
	:root { color-scheme: light dark; background: #fff; color: #1f2422; font: 1rem/1.5 Inter, system-ui, sans-serif; }
	@media (prefers-color-scheme: dark) { :root { background: #1b1d1f; color: #e3e6e4; } }
	main { max-width: 21rem; margin: 30vh auto 0; padding: 0 1rem; }
	h1 { margin: .8rem 0 0; font-size: 1.5rem; font-weight: 600; letter-spacing: -.02em; }
	p { margin: .4rem 0; opacity: .75; }
</style>
<main id="offline">
	<svg width="52" height="52" viewBox="0 0 20 20" fill="none" stroke="#3a9b79" stroke-width="1.2" stroke-linecap="round"
		stroke-linejoin="round" aria-hidden="true"><path d="M2.5 3.5h15v10H9L5 17v-3.5H2.5zM6.5 8.5h.1m3.4 0h.1m3.4 0h.1"/></svg>
	<h1>Cannot reach the chat</h1>
	<p>You are offline, or the server is not available. Your drafts and unsent messages are kept.</p>
	<p role="status">Reconnecting automatically…</p>
</main>
<script>
	async function retry() {
		const request = fetch('.', {method: 'HEAD', cache: 'no-store', redirect: 'manual', signal: AbortSignal.timeout(8000)})
		const response = await request.catch(() => null)
		if (response && response.status < 500) location.reload()
		else setTimeout(retry, 2000)
	}
	setTimeout(retry, 1000)
</script>`

/** @param {Request} request for the page. While the server is down, proxies respond with 502 to 504, Cloudflare with 520 to 530. */
async function loadPage(request) {
	const response = await fetch(request).catch(() => null)
	if (response && response.status < 502) return response
	return new Response(offlinePage, {headers: {'Content-Type': 'text/html', 'Cache-Control': 'no-store'}})
}

worker.addEventListener('fetch', e => {
	if (e.request.mode === 'navigate' && isPage(e.request.url)) e.respondWith(loadPage(e.request))
})
worker.addEventListener('install', () => worker.skipWaiting())
worker.addEventListener('push', e => {
	const {notification, app_badge: badge} = parse(e.data)
	e.waitUntil(show(notification ?? {}))
	if (badge) e.waitUntil(navigator.setAppBadge?.(badge).catch(() => {}))
})
worker.addEventListener('pushsubscriptionchange', e => e.waitUntil(renewSubscription()))
worker.addEventListener('message', e => e.waitUntil(show(e.data)))
worker.addEventListener('notificationclick', e => {
	e.notification.close()
	e.waitUntil(openLink(e.notification.data))
})

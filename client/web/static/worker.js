// The service worker, which displays notifications while no page is open. It intercepts no requests. Browsers keep it
// across upgrades of px, and package shard/push writes its input, so the format of a notice must stay readable.

/** @typedef {{title?: string, body?: string, tag?: string, navigate?: string}} Notice */

const worker = /** @type {ServiceWorkerGlobalScope} */ (/** @type {unknown} */ (self))

/** @param {Notice} notice */
async function show({title, body = 'You have a new message.', tag = '', navigate}) {
	// A notification replaces the earlier one for its room. It rings again unless both are about the same message.
	const earlier = await worker.registration.getNotifications({tag}).catch(() => [])
	const renotify = !!tag && !earlier.some(notification => notification.data === navigate)
	const options = {body, tag, renotify, data: navigate, icon: 'icon.png'}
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

async function findPage() {
	const windows = await worker.clients.matchAll({type: 'window', includeUncontrolled: true})
	return windows.find(({url}) => url.split(/[?#]/)[0] === worker.registration.scope)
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

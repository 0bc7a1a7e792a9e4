// The end of a sign-in at the single sign-on provider; see sso.go.
import {$, closest, findAll, parse} from './dom.js'
import {deviceLinkIn, post, refusalOf, showForm} from './signin.js'
import {load, trySave} from './storage.js'

/** Where the user was before the sign-in. */
const before = sessionStorage.getItem('px.sso') ?? ''
const invitation = load('invitation')
const then = location.hash.slice('#sso='.length)
const form = document.createElement('form')

/** finishSignOn opens the chat, after asking a new user for the account. */
export async function finishSignOn() {
	form.id = 'sso-form'
	form.addEventListener('submit', e => {
		e.preventDefault()
		submit(Object.fromEntries([...form.querySelectorAll('input')].map(field => [field.name, field.value])))
	})
	form.addEventListener('click', async e => {
		if (!closest(e.target, '#cancel-sso')) return
		await post('sso/finish', new URLSearchParams({cancel: 'yes'}))
		trySave('invitation', '')
		reloadWith('')
	})
	const link = deviceLinkIn(before)
	await submit({suggest: link?.name ?? ''})
	const code = form.querySelector('[name=code]')
	if (link && code instanceof HTMLInputElement) code.value = link.code
}

/** @param {Record<string, string>} fields */
async function submit(fields) {
	for (const button of form.querySelectorAll('button')) button.disabled = true
	const response = await post('sso/finish', new URLSearchParams({...fields, then, invitation}))
	if (response?.status === 204) return openChat()
	if (!response?.ok) {
		form.remove()
		$('login-form').hidden = false
		return showForm(await refusalOf(response))
	}
	form.replaceChildren(parse(await response.text()))
	$('login-form').hidden = true
	$('login').append(form)
	$('login').hidden = false
	findAll(form, 'input:not([type=hidden]), .primary')[0]?.focus()
}

function openChat() {
	trySave('name', '') // The cookie decides.
	sessionStorage.removeItem('px.sso')
	trySave('invitation', '')
	reloadWith(then === 'device' ? '#device=new' : before.includes('=') ? '' : before)
}

/** @param {string} hash applies unless the user came with an invitation, which an existing account has yet to accept */
function reloadWith(hash) {
	history.replaceState(null, '', location.pathname + (invitation ? '#invite=' + invitation : hash))
	location.reload()
}

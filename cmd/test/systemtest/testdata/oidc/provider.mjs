// An OpenID Connect provider for the tests of single sign-on. Usage: node provider.mjs PORT REDIRECT_URL CLIENT_SECRET
//
// Its login page asks only for a user's subject. POST /control takes a JSON object with any of these keys:
//   users   the claims of each user, by subject; null removes the user
//   clock   seconds by which the provider's clock is ahead
//   rotate  true replaces the signing key
//   rejectedScope  a scope that fails with invalid_scope. The scope "profile" then has the claim "groups"
// It responds with every token and code that the provider has issued.
import {generateKeyPairSync, randomUUID} from 'node:crypto'
import {createServer} from 'node:http'
import {json} from 'node:stream/consumers'
import Provider from 'oidc-provider'

const [port, redirectURL, clientSecret] = process.argv.slice(2)
const issuer = `http://127.0.0.1:${port}`
/** @type {Record<string, object | null>} */
const users = {}
/** @type {string[]} */
const issued = []
const trueTime = Date.now
let clock = 0
let rejectedScope = ''
Date.now = () => trueTime() + clock * 1000

function newProvider() {
	const key = generateKeyPairSync('rsa', {modulusLength: 2048, privateKeyEncoding: {format: 'jwk'}}).privateKey
	const created = new Provider(issuer, {
		clients: [{client_id: 'px', client_secret: clientSecret, redirect_uris: [redirectURL]}],
		jwks: {keys: [{...key, kid: randomUUID()}]},
		claims: {
			email: ['email', 'email_verified'], groups: ['groups'],
			profile: ['name', 'preferred_username', ...rejectedScope ? ['groups'] : []],
		},
		cookies: {keys: ['test']},
		features: {devInteractions: {enabled: false}},
		pkce: {required: () => true},
		ttl: {IdToken: 60, AccessToken: 600, Grant: 3600, Interaction: 3600, Session: 3600},
		findAccount: (_, sub) => users[sub] ? {accountId: sub, claims: () => ({...users[sub], sub})} : undefined,
	})
	created.on('grant.success', ({body, oidc}) => issued.push(body.id_token, body.access_token, oidc.params.code))
	return created
}

let provider = newProvider()

/**
 * @param {import('node:http').IncomingMessage} request
 * @param {import('node:http').ServerResponse} response
 */
async function control(request, response) {
	const change = await json(request)
	Object.assign(users, change.users)
	clock = change.clock ?? clock
	rejectedScope = change.rejectedScope ?? rejectedScope
	if (change.rotate || change.rejectedScope) provider = newProvider()
	response.end(JSON.stringify(issued))
}

/**
 * @param {import('node:http').IncomingMessage} request
 * @param {import('node:http').ServerResponse} response
 */
async function logIn(request, response) {
	const {session, params, prompt} = await provider.interactionDetails(request, response)
	if (params.scope.split(' ').includes(rejectedScope)) return provider.interactionFinished(request, response, {error: 'invalid_scope'})
	const accountId = new URL(request.url, issuer).searchParams.get('user') ?? (prompt.name === 'login' ? '' : session?.accountId)
	if (!accountId) {
		response.setHeader('Content-Type', 'text/html')
		return response.end('<!doctype html><link rel="icon" href="data:,"><form><input id="user" name="user"></form>')
	}
	if (!users[accountId]) return provider.interactionFinished(request, response, {error: 'access_denied'})
	const grant = new provider.Grant({accountId, clientId: params.client_id})
	grant.addOIDCScope(params.scope)
	return provider.interactionFinished(request, response, {login: {accountId}, consent: {grantId: await grant.save()}})
}

// Closing an idle connection would race with a busy gateway's next request.
createServer({keepAliveTimeout: 0}, (request, response) => {
	const serve = request.url === '/control' ? control : request.url.startsWith('/interaction/') ? logIn : provider.callback()
	serve(request, response).catch(error => response.writeHead(500).end(String(error)))
}).listen(Number(port), '127.0.0.1')

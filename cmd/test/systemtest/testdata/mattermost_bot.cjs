// A bot on Mattermost's own client. It reacts, answers in the thread, edits its answer and uploads a file.
globalThis.WebSocket = require('ws')
globalThis.window = {addEventListener() {}, removeEventListener() {}}
const {Client4, WebSocketClient} = require('@mattermost/client')

const {PX_ROUTER: url, PX_BOT_TOKEN: token} = process.env
const client = new Client4()
client.setUrl(url)
client.setToken(token)

/** @param {{id: string, root_id: string, channel_id: string, message: string}} post */
async function answer(post) {
	const me = await client.getMe()
	const reply = {channel_id: post.channel_id, root_id: post.root_id || post.id}
	await client.addReaction(me.id, post.id, 'eyes')
	const mine = await client.createPost({...reply, message: 'thinking...'})
	await client.patchPost({id: mine.id, message: 'You wrote: ' + post.message})
	const form = new FormData()
	form.append('channel_id', post.channel_id)
	form.append('files', new Blob([post.message]), 'echo.txt')
	const {file_infos: files} = await client.uploadFile(form)
	await client.createPost({...reply, message: '', file_ids: [files[0].id]})
}

const socket = new WebSocketClient()
socket.addMessageListener(({event, data}) => {
	if (event === 'posted' && data.mentions) answer(JSON.parse(data.post))
})
socket.initialize(url.replace('http', 'ws') + '/api/v4/websocket', token)

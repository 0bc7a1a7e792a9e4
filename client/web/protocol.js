// The types of the page's messages, for the type checker. protocol.go describes each field. This file is not served.

/**
 * @typedef {object} PageState
 * @property {string} user
 * @property {string} name
 * @property {string} picture
 * @property {string} error
 * @property {boolean} busy
 * @property {boolean} taken
 * @property {string} [team]
 * @property {boolean} [setup]
 * @property {string} [renew]
 * @property {number} [fileLimit]
 * @property {string} [activity]
 * @property {number} [threads]
 * @property {number} [later]
 * @property {string} [silenced]
 * @property {string} [typing]
 * @property {number} choice
 * @property {string} room
 * @property {string} label
 * @property {string} title
 * @property {string} status
 * @property {number} hue
 * @property {boolean} older
 * @property {boolean} newer
 * @property {boolean} missed
 * @property {boolean} [held]
 * @property {string} [readOnly]
 * @property {boolean} [archived]
 * @property {boolean} [moderates]
 * @property {boolean} [canPin]
 * @property {boolean} [external]
 * @property {string} [readers]
 * @property {string} [noRooms]
 * @property {string} [scheduled]
 * @property {string} [scheduledInThread]
 */

/** @typedef {{room: string, label: string}} RoomLink */
/** @typedef {{key: string, name?: string, rooms?: string[]}} ListSection */
/** @typedef {{rows?: Record<string, string>, counts?: Record<string, string>, sections?: ListSection[], left?: string[]}} RoomListChange */
/** @typedef {RoomLink & {seq: number, title: string, text: string, sound: boolean, due: number}} Alert */
/** @typedef {{number: number, to: 'end' | 'opened' | 'unread' | 'resume' | 'show', seq: number}} ScrollRequest */
/** @typedef {{text: string, word: string, list: string[] | null, names: string[], isPartial?: boolean, isPlain?: boolean}} Completions */
/** @typedef {{pushKey: string, endpoint: string, canSavePasskey: boolean, passkeys: string, offerPasskey: boolean}} DeviceState */
/** @typedef {{user: string, seq: number, time?: number, id?: string}} Reply */
/** @typedef {RoomLink & {seq: number, thread?: Reply}} OpenedPlace */
/** @typedef {{seq: number, id?: string}} MessageRef a message by its number, or by its entry's ID while that number is 0 */
/** @typedef {{onScreen: number[], unsent?: string[], newest: number, isBlank: boolean, isPasted?: boolean, previous?: {id: string}}} Sight */
/** @typedef {{room: string, text: string, does: string, seq: number, line: string, fix: string}} Description */
/** @typedef {{label: string, line: string, exact: boolean}} Option */
/** @typedef {{text: string, seq: number, options: Option[], message?: MessageRef}} Question */

/**
 * @typedef {object} Frame
 * @property {boolean} [reload]
 * @property {string} [refused]
 * @property {boolean} [noCookie]
 * @property {boolean} [crashed]
 * @property {PageState} [page]
 * @property {string} [title]
 * @property {Record<string, string>} [parts]
 * @property {RoomListChange} [rooms]
 * @property {number} [last]
 * @property {string} [marks]
 * @property {boolean} [reset]
 * @property {[id: string, aboveID: string, html: string, sum: string][]} [rows]
 * @property {string[]} [gone]
 * @property {ScrollRequest} [scroll]
 * @property {Record<string, string>} [outcomes]
 * @property {Record<string, OpenedPlace>} [opened]
 * @property {Record<string, Question>} [questions]
 * @property {Description} [description]
 * @property {DeviceState} [device]
 * @property {string} [notice]
 * @property {boolean} [failed]
 * @property {Alert} [alert]
 * @property {string} [lost]
 * @property {{name: string, text: string}} [panel]
 * @property {Reply & {at?: number, for?: number}} [thread]
 * @property {number} [link]
 * @property {number} [answered]
 * @property {number} [panelAsk]
 * @property {Completions} [completions]
 * @property {Completions} [tab]
 */

/** @typedef {{do: string} & Record<string, unknown>} Action */

/**
 * An entry of the outbox, which is also the action that sends it. Later versions must be able to read these.
 * @typedef {object} Entry
 * @property {'send' | 'go' | 'next-unread'} do
 * @property {string} id
 * @property {number} at orders the entries
 * @property {string} user
 * @property {string} room
 * @property {string} text
 * @property {number} seen
 * @property {string} [label] of the room
 * @property {string} [shown] displayed in place of text
 * @property {string} [line] runs in place of text, without being resolved
 * @property {Sight} [sight] what the user saw while typing a command
 * @property {number} [linked] the message that was still being opened, whose thread gets the text
 * @property {string} [target] ID of the message that line changes, which had no number yet
 * @property {MessageRef} [lastOwn] what a command without a number is expected to change; the server decides
 * @property {string[]} [replaces] the texts that an edit may replace
 * @property {boolean} [isUnseen] the page lacks the message of an edit, and this is the first attempt
 * @property {{seq: number, emoji: string, back: boolean}} [reaction] is set or removed in place of line
 * @property {string[]} [tabs] the completions that it waits for; see early_tabs.js
 * @property {Question} [question] waits for the user's answer
 * @property {string} [panel] the dialog in which the text of a "go" was typed
 * @property {Reply} [reply]
 * @property {boolean} [thread] reply is the root of the thread in which it was written
 * @property {boolean} [also] the room displays that reply too
 * @property {unknown} [file] as the server has described it
 * @property {string} [files] the names of its files, until they are uploaded
 * @property {string} [after] ID of the file with which it forms one message
 * @property {boolean} [isNew] the next attempt counts as its first
 * @property {string} [sentBy] the ID of the only page that has sent it, "several", or "" if none has. It is never reset.
 * @property {string} [heldBy] the ID of the only page that may send it; see other_tabs.js
 * @property {boolean} [command] it is a slash command
 * @property {boolean} [repeat] it is a command that may be sent again, as every message may
 * @property {boolean} [opens] it is a command that opens a room
 * @property {boolean} [opened] it has done so
 * @property {number} [retriedAt] when the user last chose Retry
 * @property {string} [failure] why it is not sent again until the user asks
 */

export {}

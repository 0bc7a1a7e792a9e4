openapi: 3.1.0
info:
  title: Positivity Exchange API for bots
  version: '1'
  description: |
    A subset of Mattermost's API v4. Other routes return status 501, and parameters that are not listed here are ignored.
    A channel is a room, and the server is the one team, whatever its name or ID in a path.
    The name of a room or a user works in place of its ID, and "me" stands for the bot. The name of a private channel
    includes its suffix, as in board~k3f9q2x7. A list with the parameter page continues until a page is empty.
    The ID of a post that a restore has lost gets status 404.
servers: [{url: /api/v4}]
security: [{token: []}]
paths:
  /openapi.yaml:
    get:
      summary: Get this file
      security: []
      responses:
        '200': {description: Success, content: {application/yaml: {schema: {type: string}}}}
        default: {$ref: '#/components/responses/Error'}
  /system/ping:
    get:
      summary: Check that the gateway responds
      security: []
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}}
        default: {$ref: '#/components/responses/Error'}
  /config/client:
    get:
      summary: Get the server's name
      responses:
        '200': {description: Success, content: {application/json: {schema: {required: [SiteName, Version]}}}}
        default: {$ref: '#/components/responses/Error'}
  /users/logout:
    post:
      summary: Get the header X-Version-Id; the token stays valid
      security: []
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}}
        default: {$ref: '#/components/responses/Error'}
  /websocket:
    get:
      summary: Receive all events of the bot's channels
      description: |
        Send the token in the Authorization header, or within 10 s in the action authentication_challenge. The other actions are
        ping and user_typing. The events are hello, posted, post_edited, post_deleted, reaction_added and reaction_removed; the bot's
        own are omitted. The client must answer pings within 30 s, and gets events only while it does. An event counts as acknowledged
        once it is sent. A new connection first gets the unacknowledged events of the last hour. px adds the event gap: messages of the
        channel in broadcast were not delivered, because they expired, were lost or are part of a bot loop, or for data.reason.
      security: []
      responses:
        '101': {description: Success}
        default: {$ref: '#/components/responses/Error'}
  /inbox:
    get:
      summary: Receive the events that the bot has not acknowledged
      description: |
        Only px has this route. The data of each server-sent event is an Event. Comment lines keep the stream alive every 15 s.
        Reconnect when the stream ends.
      parameters: [{$ref: '#/components/parameters/all'}]
      responses:
        '200': {description: Success, content: {text/event-stream: {schema: {$ref: '#/components/schemas/Event'}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: Acknowledge an event, and all earlier events of its channel
      description: Only px has this route.
      requestBody:
        content: {application/json: {schema: {type: object, required: [cursor], properties: {cursor: {type: string}}}}}
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}}
        default: {$ref: '#/components/responses/Error'}
  /users:
    get:
      summary: List users, on a private server; on a public one, in_team lists only the bot
      description: Filters that would omit users, such as in_channel, role and inactive, return status 501.
      parameters: [{$ref: '#/components/parameters/page'}, {$ref: '#/components/parameters/per_page'}]
      responses:
        '200': {description: Success, content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/User'}}}}}
        default: {$ref: '#/components/responses/Error'}
  /users/ids:
    post:
      summary: Get up to 500 users by ID
      requestBody:
        content: {application/json: {schema: {type: array, items: {type: string}}}}
      responses:
        '200': {description: Success, content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/User'}}}}}
        default: {$ref: '#/components/responses/Error'}
  /users/usernames:
    post:
      summary: Get up to 500 users by username
      requestBody:
        content: {application/json: {schema: {type: array, items: {type: string}}}}
      responses:
        '200': {description: Success, content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/User'}}}}}
        default: {$ref: '#/components/responses/Error'}
  /users/username/{username}:
    parameters: [{$ref: '#/components/parameters/username'}]
    get:
      summary: Get a user by username
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/User'}}}}
        default: {$ref: '#/components/responses/Error'}
  /users/{user_id}:
    parameters: [{$ref: '#/components/parameters/user_id'}]
    get:
      summary: Get a user
      description: |
        On a public server, an ID works only for the bot's direct channels, and for users whom this gateway has shown to the token
        since it was last idle for 5 minutes. A username always works.
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/User'}}}}
        default: {$ref: '#/components/responses/Error'}
  /users/{user_id}/typing:
    parameters: [{$ref: '#/components/parameters/user_id'}]
    post:
      summary: Show that the bot is typing, in a direct or group channel
      requestBody:
        content: {application/json: {schema: {type: object, required: [channel_id], properties: {channel_id: {type: string}}}}}
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}}
        default: {$ref: '#/components/responses/Error'}
  /teams:
    get:
      summary: List the one team
      parameters:
        - {$ref: '#/components/parameters/page'}
        - {$ref: '#/components/parameters/per_page'}
        - {name: include_total_count, in: query, schema: {type: boolean}, description: Respond with an object.}
      responses:
        '200':
          description: Success
          content:
            application/json:
              schema:
                oneOf:
                  - {type: array, items: {$ref: '#/components/schemas/Team'}}
                  - {type: object, required: [teams, total_count]}
        default: {$ref: '#/components/responses/Error'}
  /users/{user_id}/teams:
    parameters: [{$ref: '#/components/parameters/user_id'}]
    get:
      summary: List the one team
      responses:
        '200': {description: Success, content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Team'}}}}}
        default: {$ref: '#/components/responses/Error'}
  /teams/name/{team_name}:
    parameters: [{$ref: '#/components/parameters/team_name'}]
    get:
      summary: Get the team
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Team'}}}}
        default: {$ref: '#/components/responses/Error'}
  /teams/{team_id}:
    parameters: [{$ref: '#/components/parameters/team_id'}]
    get:
      summary: Get the team
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Team'}}}}
        default: {$ref: '#/components/responses/Error'}
  /teams/search:
    post:
      summary: List the one team
      responses:
        '200': {description: Success, content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Team'}}}}}
        default: {$ref: '#/components/responses/Error'}
  /teams/{team_id}/members/{user_id}:
    parameters: [{$ref: '#/components/parameters/team_id'}, {$ref: '#/components/parameters/user_id'}]
    get:
      summary: Get a user's membership in the team
      responses:
        '200': {description: Success, content: {application/json: {schema: {required: [team_id, user_id]}}}}
        default: {$ref: '#/components/responses/Error'}
  /channels:
    get:
      summary: List the public channels and the bot's private ones
      parameters: [{$ref: '#/components/parameters/page'}, {$ref: '#/components/parameters/per_page'}]
      responses:
        '200': {description: Success, content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Channel'}}}}}
        default: {$ref: '#/components/responses/Error'}
  /teams/{team_id}/channels/search:
    parameters: [{$ref: '#/components/parameters/team_id'}]
    post:
      summary: Search the public channels and the bot's private ones by name
      parameters: [{$ref: '#/components/parameters/page'}, {$ref: '#/components/parameters/per_page'}]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {term: {type: string}}}}}
      responses:
        '200': {description: Success, content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Channel'}}}}}
        default: {$ref: '#/components/responses/Error'}
  /channels/{channel_id}/stats:
    parameters: [{$ref: '#/components/parameters/channel_id'}]
    get:
      summary: Count a channel's members
      responses:
        '200': {description: Success, content: {application/json: {schema: {required: [channel_id, member_count]}}}}
        default: {$ref: '#/components/responses/Error'}
  /teams/{team_id}/channels:
    parameters: [{$ref: '#/components/parameters/team_id'}]
    get:
      summary: List the public channels
      parameters: [{$ref: '#/components/parameters/page'}, {$ref: '#/components/parameters/per_page'}]
      responses:
        '200': {description: Success, content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Channel'}}}}}
        default: {$ref: '#/components/responses/Error'}
  /users/{user_id}/channels:
    parameters: [{$ref: '#/components/parameters/user_id'}]
    get:
      summary: List all the bot's channels and invitations, at most 2,000
      responses:
        '200': {description: Success, content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Channel'}}}}}
        default: {$ref: '#/components/responses/Error'}
  /users/{user_id}/teams/{team_id}/channels:
    parameters: [{$ref: '#/components/parameters/user_id'}, {$ref: '#/components/parameters/team_id'}]
    get:
      summary: List all the bot's channels and invitations, at most 2,000
      responses:
        '200': {description: Success, content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Channel'}}}}}
        default: {$ref: '#/components/responses/Error'}
  /teams/name/{team_name}/channels/name/{channel_name}:
    parameters: [{$ref: '#/components/parameters/team_name'}, {$ref: '#/components/parameters/channel_name'}]
    get:
      summary: Get a channel by name
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Channel'}}}}
        default: {$ref: '#/components/responses/Error'}
  /teams/{team_id}/channels/name/{channel_name}:
    parameters: [{$ref: '#/components/parameters/team_id'}, {$ref: '#/components/parameters/channel_name'}]
    get:
      summary: Get a channel by name
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Channel'}}}}
        default: {$ref: '#/components/responses/Error'}
  /channels/{channel_id}:
    parameters: [{$ref: '#/components/parameters/channel_id'}]
    get:
      summary: Get a channel
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Channel'}}}}
        default: {$ref: '#/components/responses/Error'}
  /channels/direct:
    post:
      summary: Open the direct channel of the bot and another user
      requestBody:
        content: {application/json: {schema: {type: array, items: {type: string}, minItems: 2, maxItems: 2}}}
      responses:
        '201': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Channel'}}}}
        default: {$ref: '#/components/responses/Error'}
  /channels/{channel_id}/members:
    parameters: [{$ref: '#/components/parameters/channel_id'}]
    get:
      summary: List the accounts that can read a channel, unless both it and the server are public
      parameters: [{$ref: '#/components/parameters/page'}, {$ref: '#/components/parameters/per_page'}]
      responses:
        '200': {description: Success, content: {application/json: {schema: {type: array, items: {required: [channel_id, user_id]}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: Add the bot to a public channel
      requestBody:
        content: {application/json: {schema: {type: object, required: [user_id], properties: {user_id: {type: string}}}}}
      responses:
        '201': {description: Success,
          content: {application/json: {schema: {type: object, required: [channel_id, user_id],
          properties: {channel_id: {$ref: '#/components/schemas/ID'}, user_id: {$ref: '#/components/schemas/ID'}, roles: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /channels/{channel_id}/members/{user_id}:
    parameters: [{$ref: '#/components/parameters/channel_id'}, {$ref: '#/components/parameters/user_id'}]
    delete:
      summary: Remove the bot from a public channel
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}}
        default: {$ref: '#/components/responses/Error'}
  /posts:
    post:
      summary: Post a message
      description: Lists and events also have each file as a post of its own, before the post that has all file_ids.
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/NewPost'}}}
      responses:
        '201': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Post'}}}}
        default: {$ref: '#/components/responses/Error'}
  /posts/{post_id}:
    parameters: [{$ref: '#/components/parameters/post_id'}]
    get:
      summary: Get a post
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Post'}}}}
        default: {$ref: '#/components/responses/Error'}
    put:
      summary: Edit a post
      requestBody:
        content: {application/json: {schema: {type: object, properties: {message: {type: string, description: A post cannot grow beyond 16 KiB.}}}}}
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Post'}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      summary: Delete a post and its files
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}}
        default: {$ref: '#/components/responses/Error'}
  /posts/{post_id}/patch:
    parameters: [{$ref: '#/components/parameters/post_id'}]
    put:
      summary: Edit a post
      requestBody:
        content: {application/json: {schema: {type: object, properties: {message: {type: string, description: A post cannot grow beyond 16 KiB.}}}}}
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Post'}}}}
        default: {$ref: '#/components/responses/Error'}
  /posts/{post_id}/thread:
    parameters: [{$ref: '#/components/parameters/post_id'}]
    get:
      summary: Get the thread that contains a post
      description: The requested post comes first, on every page.
      parameters:
        - {name: perPage, in: query, schema: {type: integer, default: 0}, description: How many other posts to list; 0 means 1000.}
        - {name: direction, in: query, schema: {enum: [up, down], default: up}, description: up lists the newest first.}
        - {name: fromPost, in: query, schema: {type: string}, description: Continue beyond this post.}
        - {name: fromCreateAt, in: query, schema: {type: integer}, description: 'Without fromPost, continue beyond this time.'}
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/PostList'}}}}
        default: {$ref: '#/components/responses/Error'}
  /channels/{channel_id}/posts:
    parameters: [{$ref: '#/components/parameters/channel_id'}]
    get:
      summary: List a channel's posts
      parameters:
        - {$ref: '#/components/parameters/page'}
        - {$ref: '#/components/parameters/per_page'}
        - {$ref: '#/components/parameters/before'}
        - {$ref: '#/components/parameters/after'}
        - {$ref: '#/components/parameters/since'}
        - {name: collapsedThreads, in: query, schema: {type: boolean, default: false}, description: Omit the replies.}
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/PostList'}}}}
        default: {$ref: '#/components/responses/Error'}
  /teams/{team_id}/posts/search:
    parameters: [{$ref: '#/components/parameters/team_id'}]
    post:
      summary: Search all channels that the bot can read
      description: |
        terms has the syntax of the search in px, and may contain in:CHANNEL. All words must match, even with is_or_search, and
        dates are in UTC. Only the newest 1,000 matches can be reached.
      requestBody:
        content: {application/json: {schema: {type: object, required: [terms], properties: {terms: {type: string},
          page: {type: integer}, per_page: {type: integer}, offset: {type: integer, description: Further matches to skip.}}}}}
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/PostList'}}}}
        default: {$ref: '#/components/responses/Error'}
  /reactions:
    post:
      summary: Add a reaction
      requestBody:
        content: {application/json: {schema: {type: object, required: [post_id, emoji_name],
          properties: {user_id: {type: string}, post_id: {$ref: '#/components/schemas/ID'}, emoji_name: {type: string}}}}}
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Reaction'}}}}
        default: {$ref: '#/components/responses/Error'}
  /posts/{post_id}/reactions:
    parameters: [{$ref: '#/components/parameters/post_id'}]
    get:
      summary: List a post's reactions
      responses:
        '200': {description: Success, content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Reaction'}}}}}
        default: {$ref: '#/components/responses/Error'}
  /users/{user_id}/posts/{post_id}/reactions/{emoji_name}:
    parameters:
      - {$ref: '#/components/parameters/user_id'}
      - {$ref: '#/components/parameters/post_id'}
      - {$ref: '#/components/parameters/emoji_name'}
    delete:
      summary: Remove a reaction of the bot
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}}
        default: {$ref: '#/components/responses/Error'}
  /files:
    post:
      summary: Upload files up to the server's file size limit in total
      description: Post the IDs within a few hours. They are longer than other IDs, and a file gets a new ID when it is posted.
      parameters:
        - {$ref: '#/components/parameters/upload_channel_id'}
        - {$ref: '#/components/parameters/filename'}
        - {$ref: '#/components/parameters/client_ids'}
      requestBody:
        content:
          application/octet-stream: {}
          multipart/form-data:
            schema: {type: object, required: [channel_id, files], properties: {channel_id: {type: string},
              files: {type: array}, client_ids: {type: array, items: {type: string}}}}
      responses:
        '201': {description: Success,
          content: {application/json: {schema: {type: object, required: [file_infos, client_ids],
          properties: {file_infos: {type: array, items: {$ref: '#/components/schemas/FileInfo'}}, client_ids: {type: array,
          items: {type: string}}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /files/{file_id}:
    parameters: [{$ref: '#/components/parameters/file_id'}]
    get:
      summary: Download a file
      responses:
        '200': {description: Success, content: {'*/*': {schema: {}}}}
        default: {$ref: '#/components/responses/Error'}
  /files/{file_id}/info:
    parameters: [{$ref: '#/components/parameters/file_id'}]
    get:
      summary: Describe a file
      responses:
        '200': {description: Success, content: {application/json: {schema: {$ref: '#/components/schemas/FileInfo'}}}}
        default: {$ref: '#/components/responses/Error'}
components:
  securitySchemes:
    token: {type: http, scheme: bearer, description: 'A bot''s token, which begins with pxbot_.'}
  parameters:
    user_id: {name: user_id, in: path, required: true, schema: {type: string}}
    username: {name: username, in: path, required: true, schema: {type: string}}
    team_id: {name: team_id, in: path, required: true, schema: {type: string}}
    team_name: {name: team_name, in: path, required: true, schema: {type: string}}
    channel_id: {name: channel_id, in: path, required: true, schema: {type: string}}
    channel_name: {name: channel_name, in: path, required: true, schema: {type: string}}
    post_id: {name: post_id, in: path, required: true, schema: {type: string}}
    file_id: {name: file_id, in: path, required: true, schema: {type: string}}
    emoji_name: {name: emoji_name, in: path, required: true, schema: {type: string}}
    page: {name: page, in: query, schema: {type: integer, default: 0}}
    per_page: {name: per_page, in: query, schema: {type: integer, default: 60, maximum: 200}}
    before: {name: before, in: query, schema: {type: string}, description: List the posts before this one.}
    after: {name: after, in: query, schema: {type: string}, description: List the posts after this one.}
    since:
      name: since
      in: query
      schema: {type: integer}
      description: List the newest 1,000 posts created after this Unix time in milliseconds; continue with before. Edits do not count.
    all: {name: all, in: query, schema: {type: string}, description: 'Unless false, also send the events that do not address the bot.'}
    upload_channel_id: {name: channel_id, in: query, schema: {type: string}}
    filename: {name: filename, in: query, schema: {type: string}, description: 'The name of the file, if the body is the file.'}
    client_ids:
      name: client_ids
      in: query
      schema: {type: string}
      description: Like pending_post_id, for the file's post.
  responses:
    Error:
      description: |
        400 invalid request; 401 wrong or revoked token, or stopped bot; 403 not allowed, or no space; 404 missing, or hidden from the bot;
        413 body too large; 429 rate limit or slow mode; 501 not supported; 503 the cluster did not respond. Retry 429 and 503 after Retry-After.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
  schemas:
    ID: {type: string, pattern: '^[a-z0-9]{26}$'}
    Status: {type: object, required: [status], properties: {status: {const: OK}}}
    Error:
      type: object
      required: [id, message, status_code]
      properties: {id: {type: string}, message: {type: string}, request_id: {type: string}, status_code: {type: integer}}
    User:
      type: object
      required: [id, username, is_bot]
      properties:
        id: {$ref: '#/components/schemas/ID'}
        username: {type: string}
        nickname: {type: string, description: The display name.}
        first_name: {type: string, description: The display name.}
        roles: {type: string, description: Contains system_admin for an operator.}
        is_bot: {type: boolean}
    Team:
      type: object
      required: [id, name, display_name]
      properties: {id: {$ref: '#/components/schemas/ID'}, name: {type: string}, display_name: {type: string}}
    Channel:
      type: object
      required: [id, type, name, display_name]
      properties:
        id: {$ref: '#/components/schemas/ID'}
        team_id: {type: string}
        type: {enum: [O, P, D, G], description: 'Public, private, direct or group.'}
        name: {type: string}
        display_name: {type: string}
        header: {type: string, description: The topic of a public channel.}
        external: {type: boolean, description: 'True if external users read the channel. Only GET channels/ID reports this.'}
    NewPost:
      type: object
      required: [channel_id]
      properties:
        channel_id: {type: string}
        message: {type: string, description: Up to 256 KiB.}
        props: {description: 'Up to 512 KiB. The text of props.attachments is appended to message. An edit keeps the one that it omits. Other props are dropped.'}
        root_id: {type: string, description: Any post of the thread to reply in.}
        file_ids: {type: array, items: {type: string}, maxItems: 10}
        pending_post_id:
          type: string
          description: If one of the channel's last 10,000 records was posted with this text, the response is that post.
    Post:
      type: object
      required: [id, channel_id, user_id, root_id, message, create_at, props, file_ids]
      properties:
        id: {$ref: '#/components/schemas/ID'}
        channel_id: {$ref: '#/components/schemas/ID'}
        user_id: {$ref: '#/components/schemas/ID'}
        root_id: {type: string, description: 'For a reply, the first post of its thread; otherwise empty.'}
        message: {type: string}
        create_at: {type: integer, description: Unix milliseconds.}
        update_at: {type: integer, description: 'Equals create_at, also after an edit or a reaction, except in the event post_edited.'}
        reply_count:
          type: integer
          description: |
            The replies in the post's thread, without the files that are attached to replies. Search results, events and the
            responses to changes omit it.
        edit_at: {type: integer, description: 'Equals create_at if the post was edited, and is otherwise 0.'}
        props:
          type: object
          properties:
            from_bot: {const: 'true'}
            from_guest: {const: 'true', description: 'The author had no account, so the username proves nothing.'}
        file_ids: {type: array, items: {$ref: '#/components/schemas/ID'}}
        metadata:
          type: object
          properties:
            files: {type: array, items: {$ref: '#/components/schemas/FileInfo'}}
            reactions: {type: array, items: {$ref: '#/components/schemas/Reaction'}}
    PostList:
      type: object
      required: [order, posts, next_post_id, prev_post_id]
      properties:
        order: {type: array, items: {$ref: '#/components/schemas/ID'}, description: 'Newest first, except in a thread.'}
        posts: {type: object, additionalProperties: {$ref: '#/components/schemas/Post'}}
        next_post_id: {type: string, description: Empty if there is no newer post.}
        prev_post_id: {type: string, description: Empty if there is no older post.}
        has_next: {type: boolean, description: Whether there is another page.}
        truncated:
          const: true
          description: >-
            The page was shortened to 1 MiB, or to one post, so the next page number would skip posts. Continue with before or
            after, in a thread with fromPost, and in a search with offset.
    Reaction:
      type: object
      required: [user_id, post_id, emoji_name]
      properties:
        user_id: {$ref: '#/components/schemas/ID'}
        post_id: {$ref: '#/components/schemas/ID'}
        emoji_name: {type: string}
    FileInfo:
      type: object
      required: [id, name, size, mime_type]
      properties: {id: {type: string}, name: {type: string}, size: {type: integer}, mime_type: {type: string}}
    Event:
      type: object
      required: [type, reason, cursor, username, channel_name, post]
      properties:
        type:
          enum: [message, edit, delete, reaction, unreaction, gap]
          description: >-
            A gap means that posts expired, were lost, or are withheld to end a loop between bots, unless its post's message
            names a limit. More types may be added.
        reason: {enum: [direct, mention, reply, thread, everyone, ''], description: Why the event addresses the bot.}
        cursor: {type: string}
        username: {type: string, description: The user who caused the event.}
        channel_name: {type: string}
        emoji_name: {type: string}
        post: {$ref: '#/components/schemas/Post', description: 'Except for message and edit, only the IDs are meaningful.'}

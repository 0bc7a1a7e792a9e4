package comms

import "reflect"

// commandTypes and eventTypes map wire names to types.
var (
	commandTypes = typesByName[Command](Command.CommandType,
		Hello{}, JoinRoom{}, LeaveRoom{}, SendMessage{}, SetTopic{}, Quit{}, History{}, CreateRoom{}, ListRooms{},
		Locate{}, Ping{}, Pong{}, Renew{}, Status{}, Drain{}, Yield{}, Offer{}, WatchRooms{}, SearchRoom{},
		SetFact{}, ListFacts{}, ChangeName{}, ListDevices{}, ListActs{}, ListArrivals{}, Call{}, ListKeys{}, ListSaid{}, ListInvitations{}, PutFile{}, GetFile{}, Whois{},
		ListPeople{}, GetPicture{}, ListThreads{}, ListUnread{}, Forward{}, MeasureSpace{}, RoomsChanged{}, FindUnread{},
	)
	eventTypes = typesByName[Event](Event.EventType,
		LoginSuccessful{}, RoomParticipation{}, UserJoinedRoom{}, UserMessage{}, TopicChanged{}, HistoryPage{},
		HistoryCut{}, Welcome{}, RouterList{}, ServerInfo{}, Ticket{}, RoomLeft{}, RoomCreated{}, RoomList{}, Presence{}, PresenceList{},
		Located{}, Redirect{}, RoomMoving{}, RoomMoved{}, Error{}, PingEvent{}, PongEvent{}, Goodbye{},
		StatusReport{}, DrainProgress{}, Yielded{}, Offered{}, RoomReport{}, SearchPage{}, Done{}, RoomFacts{}, FactTold{}, NamesTaken{}, DeviceList{}, ActList{}, ArrivalList{}, KeyList{}, SaidPage{}, InvitationList{}, FileReady{}, FileStart{}, FileChunk{}, UserStatus{},
		PeopleList{}, Picture{}, ThreadList{}, UnreadList{}, SpaceReport{},
	)
)

func typesByName[T any](name func(T) string, values ...T) map[string]reflect.Type {
	types := make(map[string]reflect.Type, len(values))
	for _, value := range values {
		types[name(value)] = reflect.TypeOf(value)
	}
	return types
}

// CommandType implements Command: it is the value of "_ct".
func (Hello) CommandType() string        { return "hello" }
func (JoinRoom) CommandType() string     { return "join_room" }
func (LeaveRoom) CommandType() string    { return "leave_room" }
func (SendMessage) CommandType() string  { return "send_message" }
func (SetTopic) CommandType() string     { return "set_topic" }
func (Quit) CommandType() string         { return "quit" }
func (History) CommandType() string      { return "history" }
func (CreateRoom) CommandType() string   { return "create_room" }
func (ListRooms) CommandType() string    { return "list_rooms" }
func (Forward) CommandType() string      { return "forward" }
func (Locate) CommandType() string       { return "locate" }
func (Ping) CommandType() string         { return "ping" }
func (Pong) CommandType() string         { return "pong" }
func (Renew) CommandType() string        { return "renew" }
func (Status) CommandType() string       { return "status" }
func (Drain) CommandType() string        { return "drain" }
func (Yield) CommandType() string        { return "yield" }
func (Offer) CommandType() string        { return "offer" }
func (WatchRooms) CommandType() string   { return "watch_rooms" }
func (SearchRoom) CommandType() string   { return "search_room" }
func (SetFact) CommandType() string      { return "set" }
func (ListFacts) CommandType() string    { return "facts" }
func (ChangeName) CommandType() string   { return "name" }
func (ListDevices) CommandType() string  { return "devices" }
func (ListActs) CommandType() string     { return "acts" }
func (ListArrivals) CommandType() string { return "arrivals" }
func (Call) CommandType() string         { return "call" }
func (ListKeys) CommandType() string     { return "keys" }
func (ListSaid) CommandType() string     { return "said" }

// EventType implements Event: it is the value of "_et".
func (LoginSuccessful) EventType() string   { return "login_successful" }
func (RoomParticipation) EventType() string { return "room_participation" }
func (UserJoinedRoom) EventType() string    { return "user_joined_room" }
func (UserMessage) EventType() string       { return "user_message" }
func (TopicChanged) EventType() string      { return "topic_changed" }
func (HistoryPage) EventType() string       { return "history_page" }
func (HistoryCut) EventType() string        { return "history_cut" }
func (Welcome) EventType() string           { return "welcome" }
func (RouterList) EventType() string        { return "router_list" }
func (Ticket) EventType() string            { return "ticket" }
func (RoomLeft) EventType() string          { return "room_left" }
func (RoomCreated) EventType() string       { return "room_created" }
func (RoomList) EventType() string          { return "room_list" }
func (Presence) EventType() string          { return "presence" }
func (PresenceList) EventType() string      { return "presence_list" }
func (Located) EventType() string           { return "located" }
func (Redirect) EventType() string          { return "redirect" }
func (RoomMoving) EventType() string        { return "room_moving" }
func (RoomMoved) EventType() string         { return "room_moved" }
func (Error) EventType() string             { return "error" }
func (PingEvent) EventType() string         { return "ping" }
func (PongEvent) EventType() string         { return "pong" }
func (Goodbye) EventType() string           { return "goodbye" }
func (StatusReport) EventType() string      { return "status_report" }
func (DrainProgress) EventType() string     { return "drain_progress" }
func (Yielded) EventType() string           { return "yielded" }
func (Offered) EventType() string           { return "offered" }
func (RoomReport) EventType() string        { return "room_report" }
func (SearchPage) EventType() string        { return "search_page" }
func (Done) EventType() string              { return "done" }
func (RoomFacts) EventType() string         { return "room_facts" }
func (FactTold) EventType() string          { return "fact_told" }
func (NamesTaken) EventType() string        { return "names_taken" }
func (DeviceList) EventType() string        { return "device_list" }
func (ActList) EventType() string           { return "act_list" }
func (ArrivalList) EventType() string       { return "arrival_list" }
func (KeyList) EventType() string           { return "key_list" }
func (SaidPage) EventType() string          { return "said_page" }
func (e UnknownEvent) EventType() string    { return e.Name }

package comms

// ListArrivals requests the recent logins at one router, sorted by name and starting after After. Only operators may
// send it. The response is ArrivalList or Error.
type ListArrivals struct {
	Since int64  `json:"since,omitempty"` // list only logins since this time, Unix milliseconds; routers keep them for at most a day
	After string `json:"after,omitempty"`
	Limit int    `json:"n"`             // maximum number of logins: 1 to MaxPage
	Tag   string `json:"tag,omitempty"` // echoed in the response; see CheckID
}

// ArrivalList is the response to ListArrivals.
type ArrivalList struct {
	Arrivals []Arrival `json:"arrivals"`
	Tag      string    `json:"tag,omitempty"`
}

// Arrival is the most recent login under a name.
type Arrival struct {
	User string `json:"u"`
	Time int64  `json:"t"`              // Unix milliseconds
	From string `json:"from,omitempty"` // IP address; "" for an address that many users share
	Own  bool   `json:"own,omitempty"`  // the user authenticated as the account
}

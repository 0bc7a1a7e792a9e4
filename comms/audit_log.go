package comms

// ListActs requests the newest Limit audit log entries below Before. Routers and shards accept it only from
// operators. The response is ActList or Error.
type ListActs struct {
	Before uint64 `json:"before,omitempty"` // list only entries with a lower sequence number; 0 starts at the newest
	Limit  int    `json:"n"`                // maximum number of entries: 1 to MaxPage
	Tag    string `json:"tag,omitempty"`    // echoed in the response; see CheckID
}

// ActList is the response to ListActs.
type ActList struct {
	Acts []Act  `json:"acts"` // oldest first
	Tag  string `json:"tag,omitempty"`
}

// Act is an audit log entry: one action taken by an operator.
type Act struct {
	Seq    uint64 `json:"seq"`
	Time   int64  `json:"t"`                // Unix milliseconds
	By     string `json:"u"`                // the operator, or OperatorUser for a holder of the cluster secret
	Device string `json:"device,omitempty"` // if the cluster secret was used: the caller's self-reported system account and host
	Did    string `json:"c"`                // description of the action
	Why    string `json:"why,omitempty"`    // the operator's reason
}

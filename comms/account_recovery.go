package comms

// Recovery records that a user with the operator role recovered an account, and so could have logged in to it.
type Recovery struct {
	By   string `json:"by"` // the operator
	Time int64  `json:"t"`  // Unix milliseconds
}

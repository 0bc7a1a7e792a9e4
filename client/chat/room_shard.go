package chat

import "positivity-exchange/client/state"

// ShowsShard reports whether the front end displays which shard serves the open room.
func (c *core) ShowsShard() bool {
	isDefault := c.config.Shard == "auto" && !c.st.Server.Private
	return !c.opts.Browser && (isDefault || c.config.Shard == "on")
}

// reportMove adds a line to the open room if its shard has changed since the state before.
func (c *core) reportMove(before state.State) {
	was, is := before.Room(c.st.Active), c.st.Room(c.st.Active)
	if !c.ShowsShard() || was == nil || is == nil {
		return
	}
	if was.Shard != "" && is.Shard != "" && was.Shard != is.Shard {
		*c.st = c.st.AddNotice(is.Name, "moved from "+was.Shard+" to "+is.Shard)
	}
}

package accounts

// IsBlocked reports whether a name, or one that looks like it, is blocked or belongs to a deleted user.
func (d *Directory) IsBlocked(name string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFolded[Fold(name)]
	return e.isBlocked()
}

// CanLogIn reports whether a name is an account that is not blocked or deleted, and has a device.
func (d *Directory) CanLogIn(name string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.canLogIn(name)
}

// canLogIn is CanLogIn for a caller that holds d.mu.
func (d *Directory) canLogIn(name string) bool {
	e := d.byFolded[Fold(name)]
	return e.Name == name && !e.isBlocked() && len(e.Devices) > 0
}

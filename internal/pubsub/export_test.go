package pubsub

// These names share helpers with the tests of package pubsub_test.

type Local = local

var Sockets = sockets

func (l *local) Join(id string) { l.join(id) }

package app

// MixKinds lets a group take events of any kind. Tests call it before the first publish, to make the groups that release
// 0.14.0 has stored.
func (g *Gateway) MixKinds() { g.broker.MixKinds() }

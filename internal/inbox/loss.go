package inbox

// DataLost forgets which reports of expiries this node has planned, because Redis may no longer have them.
func (b *Boxes) DataLost() {
	if b.expiries != nil {
		for i := range b.expiries.planned.slots {
			b.expiries.planned.slots[i].Store(0)
		}
	}
}

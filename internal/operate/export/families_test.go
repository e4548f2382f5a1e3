package export_test

import (
	"testing"

	_ "herald/internal/app" // links every package that declares keys
	"herald/internal/operate/export"
	"herald/internal/redis/keyschema"
)

func TestEveryKeyFamilyOfAUserDeclaresItsExportView(t *testing.T) {
	for _, f := range keyschema.OfUsers(func(*keyschema.Family) bool { return true }) {
		if err := export.Check(f); err != nil {
			t.Error(err)
		}
	}

	for _, view := range []keyschema.View{{}, keyschema.Nothing(""), keyschema.ReadBy("novel"), keyschema.Each("sessions", nil)} {
		if export.Check(&keyschema.Family{Shows: view}) == nil {
			t.Errorf("%+v is accepted", view)
		}
	}
}

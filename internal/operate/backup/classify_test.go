package backup_test

import (
	"strings"
	"testing"

	_ "herald/internal/app" // links every package that declares keys
	"herald/internal/operate/backup"
)

func TestWhichKeysAreData(t *testing.T) {
	for want, names := range map[bool]string{
		false: "herald:nodes herald:pulse:{0}:n user:{!node}:canary presence:n push:vapid ticketkey:1 schedule:{3}:lease fallback2:{3}:owner " +
			"delivery1:{email}:served email:trouble fence:janitor cron:janitor:2026-01-01 cache:jwks:1",
		true: "user:{ana}:log user:{presence}:preferences topic:{cache}:members broadcast:{jobs}:live session:1 unknown",
	} {
		for name := range strings.FieldsSeq(names) {
			for _, prefix := range []string{"", "shop:", "herald:"} {
				if backup.IsData(prefix+name) != want {
					t.Errorf("%s%s is data: %t", prefix, name, !want)
				}
			}
		}
	}
}

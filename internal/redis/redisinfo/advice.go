package redisinfo

import (
	"fmt"
	"strings"
)

// awaitAOF is the step between turning the append-only file on and making that last. A Redis that starts with
// appendonly yes ignores its snapshot, so it is empty unless that file is complete.
const awaitAOF = "wait until INFO persistence shows aof_rewrite_in_progress:0, aof_rewrite_scheduled:0 and aof_last_bgrewrite_status:ok"

// change says how to change a setting so that neither data nor the setting is lost at a restart. All advice
// about Redis's settings must come from here. value is written as on a command line.
func (r Report) change(name, value string) string {
	if r.settingsFile != "" {
		return changeInFile(r.settingsFile, name, value)
	}

	argument := value
	if strings.Contains(value, " ") {
		argument = "'" + value + "'"
	}
	steps := []string{"CONFIG SET " + name + " " + argument}
	if name == "appendonly" {
		steps = append(steps, awaitAOF)
	}
	if r.Info != nil && r.Info.NoConfigFile {
		steps = append(steps, "add --"+name+" "+value+" to Redis's command line (it has no config file for CONFIG REWRITE)")
	} else {
		steps = append(steps, "CONFIG REWRITE (edit the file if it is read-only, and Redis's command line if it has --"+name+")")
	}
	text := strings.Join(steps, ", then ")
	if r.Info != nil && (r.Info.Mode == "cluster" || len(r.Info.Replicas) > 0) {
		text += ", on every primary and replica"
	}
	if r.Config == nil {
		text += "; on a managed Redis, change " + name + " in the provider's settings"
	}
	return text
}

// changeInFile is change for a Redis that the gateway runs, where CONFIG SET would not last.
func changeInFile(file, name, value string) string {
	switch name {
	case "appendonly": // the file may not have these two
		return "CONFIG SET appendonly yes, then " + awaitAOF
	case "maxmemory-policy":
		return "restart the gateway, which resets " + name
	}

	return fmt.Sprintf("add the line %q at the end of %s, and restart the gateway", name+" "+value, file)
}

// changeMemory is change for a maxmemory of at least bytes that leaves room for the present data. With an
// evicting policy, a limit would delete data.
func (r Report) changeMemory(bytes int64) string {
	if r.Info.HidesLimit {
		return "choose a plan with more memory"
	}

	const step = 64 << 20
	text := r.change("maxmemory", fmt.Sprint((max(bytes, r.Info.UsedMemory*3/2)/step+1)*step>>20, "mb"))
	if r.Info.Policy != "noeviction" {
		return "correct the " + CheckPolicy + " first, then " + text
	}
	return text
}

// keepACL follows advice that changes a user's permissions.
const keepACL = "; after ACL SETUSER, run CONFIG REWRITE, or ACL SAVE with an aclfile, or the change ends at a restart"

// AddACLRules returns the advice for a Redis user who lacks these rules.
func AddACLRules(rules []string) string {
	return "add " + strings.Join(rules, " ") + " to its ACL rules" + keepACL
}

// KeepLess is the advice that frees space in Redis, with what it costs.
const KeepLess = "keep less (a lower HERALD_LOG_LENGTH or HERALD_LOG_RETENTION deletes older notifications for good: at the next start if memory is full, and otherwise after 24 hours or with gateway trim --yes)"

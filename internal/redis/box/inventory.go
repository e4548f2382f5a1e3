package box

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"herald/internal/base/system"
)

// The server starts without a word if its files are gone or cut short. So each clean stop lists the files and their
// sizes, and the next start compares. The list may be outdated, after a crash or a run of an earlier release, but
// it stays true: the server only appends to its files, until it replaces them all with files that have higher numbers.
const (
	inventoryName = "herald.files" // beside the store, so that it outlasts the store's removal
	storeIDName   = "herald.id"    // in the store; the store of a restore has none, or another
)

type inventory struct {
	StoreID string    `json:"store"`
	Taken   time.Time `json:"taken"`
	Parts   []part    `json:"files"` // in the order of loading
}

type part struct {
	Name string `json:"name"`
	Size int64  `json:"size"`
}

func (d *Dir) inventoryPath() string { return filepath.Join(d.Path, inventoryName) }
func (d *Dir) storeIDPath() string   { return filepath.Join(d.Store(), storeIDName) }

func (d *Dir) storeID() string {
	id, _ := os.ReadFile(d.storeIDPath()) // "" matches no inventory

	return string(id)
}

// takeInventory lists the files. While a server is running, it notes only that the files of commands exist, because
// their ends may not be on the disk yet. If it fails, as on a full disk, the earlier inventory stays.
func (l *Lock) takeInventory(running bool) {
	if l.trialOf != nil || l.CheckLoss() != nil {
		return
	}

	now := inventory{StoreID: l.storeID(), Taken: time.Now()}
	for _, path := range l.parts() {
		info, err := os.Stat(path)
		if err != nil {
			return
		}

		p := part{Name: info.Name()}
		if !running || !hasCommands(path) {
			p.Size = info.Size()
		}

		now.Parts = append(now.Parts, p)
	}

	if now.StoreID == "" {
		now.StoreID = rand.Text()
		l.replaceFile(l.storeIDPath(), []byte(now.StoreID))
	}

	text, _ := json.Marshal(now) // strings and numbers always encode
	l.replaceFile(l.inventoryPath(), text)
}

// replaceFile gives a file new content, or leaves it as it is.
func (l *Lock) replaceFile(path string, content []byte) {
	temp := path + ".new"
	_ = os.Remove(temp) // a crash may have left it

	err := writeNew(temp, copying(bytes.NewReader(content)))
	if err != nil || l.Give(temp) != nil || os.Rename(temp, path) != nil {
		_ = os.Remove(temp)
		return
	}

	system.SyncDir(filepath.Dir(path))
}

// CheckLoss returns a *RefusedError if files are missing, or shorter than at the last clean stop. It needs no lock.
func (d *Dir) CheckLoss() error {
	var had inventory
	text, _ := os.ReadFile(d.inventoryPath()) // without an inventory, nothing is known to be lost
	if json.Unmarshal(text, &had) != nil || len(had.Parts) == 0 || !missing(d.pendingPath()) {
		return nil
	}

	// Look at the files before the manifest. A server removes a file only after the manifest has stopped listing it.
	sizes := make([]int64, len(had.Parts))
	for i, p := range had.Parts {
		sizes[i] = -1
		if info, err := os.Stat(d.partPath(p.Name)); err == nil {
			sizes[i] = info.Size()
		} else if !os.IsNotExist(err) {
			return nil // starting a server explains the error
		}
	}

	if missing(d.manifestPath()) {
		return d.refuseLoss(filepath.Dir(d.manifestPath())+" or its manifest is missing", "")
	}

	listed := d.parts()
	if d.storeID() != had.StoreID || (len(listed) > 0 && isLaterSnapshot(filepath.Base(listed[0]), had.Parts[0].Name)) {
		return nil
	}

	err := d.compare(had.Parts, sizes, listed)
	if err != nil && len(listed) > 0 && writtenAfter(listed[0], had.Taken) { // a newer set of files with numbers of its own
		return nil
	}

	return err
}

// compare explains the first of the earlier files that is gone or has shrunk. The size of a missing file is -1.
func (d *Dir) compare(earlier []part, sizes []int64, listed []string) error {
	for i, p := range earlier {
		path := d.partPath(p.Name)

		keepRest := ""
		if i > 0 && i == len(listed)-1 {
			keepRest = "rm " + ShellWord(d.inventoryPath())
		}

		switch {
		case !slices.Contains(listed, path):
			return d.refuseLoss(fmt.Sprintf("%s no longer lists %s", d.manifestPath(), p.Name), "")
		case sizes[i] < 0 && keepRest != "": // the copy gives the new file the right owner
			return d.refuseLoss(path+" is missing", fmt.Sprintf("cp -p %s %s && : >%[2]s && %s", ShellWord(d.manifestPath()), ShellWord(path), keepRest))
		case sizes[i] < 0:
			return d.refuseLoss(path+" is missing", "")
		case sizes[i] < p.Size:
			return d.refuseLoss(fmt.Sprintf("%s has %d bytes, but had %d at the last clean stop", path, sizes[i], p.Size), keepRest)
		}
	}

	return nil
}

// isLaterSnapshot reports whether a rewrite has replaced the snapshot named earlier with the one named now.
func isLaterSnapshot(now, earlier string) bool {
	return strings.HasSuffix(now, ".rdb") && isLater(now, earlier)
}

// writtenAfter reports whether a snapshot is complete, and was written after a time.
func writtenAfter(path string, t time.Time) bool {
	file, err := verifySnapshot(path)

	return err == nil && file.Created.After(t)
}

// refuseLoss explains a loss. keepRest is a command that accepts it and keeps the other files, or "" if those cannot be
// loaded.
func (d *Dir) refuseLoss(what, keepRest string) error {
	goOn := "To go on without the lost data, run `" + keepRest + "`"
	if keepRest == "" {
		command := "rm " + ShellWord(d.inventoryPath())
		if !missing(d.Store()) {
			aside := filepath.Join(d.Path, time.Now().UTC().Format("before-repair-20060102T150405Z"))
			command = fmt.Sprintf("mv %s %s && %s", ShellWord(d.Store()), ShellWord(aside), command)
		}

		goOn = "To go on without any data, run `" + command + "`"
	}

	return refuse("%s has lost data: %s; nothing was changed. Put the files back, or restore a backup with gateway restore --data %s FILE. "+
		"%s; users may then get messages that they have turned off, so start with HERALD_SENDING=paused until you have set their choices again", d.Path, what, ShellWord(d.Path), goOn)
}

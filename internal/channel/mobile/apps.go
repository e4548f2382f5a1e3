package mobile

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"herald/internal/base/input"
	"herald/internal/notify"
	"herald/internal/notify/pushjson"
	"herald/internal/notify/pushoptions"
)

// Apps is the content of an apps file. It never changes.
type Apps struct{ byName map[string]*app }

// app is one entry of the file. A reload returns the same app unless the entry or its credentials have changed.
type app struct {
	provider
	service    string // fcm, apns or expo
	host       string
	version    [sha256.Size]byte // of the entry and its files
	transports []*http.Transport

	badgeUpdates bool // its iPhones get pushes with only a badge
	sound        pushoptions.Sound
	channels     map[notify.Urgency]string // on Android
}

// withDefaults gives a push the app's sound and channel, unless its message has its own. The app's sound leaves a low
// urgency silent.
func (a *app) withDefaults(p Push) Push {
	if !p.Sound.Given && p.Urgency != notify.UrgencyLow {
		p.Sound = a.sound
	}
	p.AndroidChannel = cmp.Or(p.AndroidChannel, a.channels[p.Urgency])
	return p
}

const maxApps = 100

const maxAppWord = 512 // bytes

var (
	appName = regexp.MustCompile(`^[\w.-]{1,64}$`)
	appWord = regexp.MustCompile(`^[\w.+/=~-]+$`)
)

// services has each provider's constructor, which may return nil after an error, and its own fields.
var services = map[string]struct {
	open   func(*appSettings) provider
	fields []string
}{
	"fcm":  {newFCM, []string{"credentialsFile"}},
	"apns": {newAPNs, []string{"keyFile", "keyId", "teamId", "bundleId", "sandbox"}},
	"expo": {newExpo, []string{"accessTokenFile"}},
}

// LoadApps is ParseApps for the file at path.
func LoadApps(path string, read func(path string) ([]byte, error), old *Apps) (*Apps, error) {
	content, err := read(path)
	if err != nil {
		return nil, err
	}
	return ParseApps(content, filepath.Dir(path), read, old)
}

// ParseApps checks an apps file and the credentials that it names, relative to dir. It opens no connection. Apps that
// are unchanged since old, which may be nil, keep their connections and tokens. The error names the app and the
// field, and contains no secret.
func ParseApps(content []byte, dir string, read func(path string) ([]byte, error), old *Apps) (*Apps, error) {
	entries, err := jsonFields(input.Text(content))
	if err != nil {
		return nil, err
	}
	if len(entries) > maxApps {
		return nil, fmt.Errorf("it has %d apps; the limit is %d", len(entries), maxApps)
	}
	apps := &Apps{map[string]*app{}}
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		a, err := parseApp(name, entries[name], &appSettings{dir: dir, read: read})
		if err != nil {
			return nil, fmt.Errorf("app %.64q: %w", name, err)
		}
		if old != nil && old.byName[name] != nil && old.byName[name].version == a.version {
			a = old.byName[name]
		}
		apps.byName[name] = a
	}
	return apps, nil
}

func parseApp(name string, entry []byte, s *appSettings) (_ *app, err error) {
	if !appName.MatchString(name) {
		return nil, errors.New("a name must be 1 to 64 letters, digits, '.', '_' or '-'")
	}
	if s.fields, err = jsonFields(entry); err != nil {
		return nil, err
	}
	kind := s.text("provider")
	service, ok := services[kind]
	if !ok {
		return nil, errors.New(`provider: must be "fcm", "apns" or "expo"`)
	}
	known := append([]string{"provider", "url", "badgeUpdates", "sound", "androidChannels"}, service.fields...)
	for _, field := range slices.Sorted(maps.Keys(s.fields)) {
		if !slices.Contains(known, field) {
			return nil, fmt.Errorf("unknown field %.64q: an app of %s has %s", field, kind, strings.Join(known, ", "))
		}
	}
	a := &app{provider: service.open(s), service: kind}
	a.badgeUpdates = s.flag("badgeUpdates") || !s.has("badgeUpdates")
	a.sound, a.channels = s.sound("sound"), s.channels("androidChannels")
	a.host, a.version, a.transports = s.host, sha256.Sum256(append(pushjson.Marshal(s.fields), s.files...)), s.transports
	return a, s.err
}

// Names returns the apps' names in order.
func (a *Apps) Names() []string { return slices.Sorted(maps.Keys(a.byName)) }

// Close closes idle connections. Those of an app that a reload has replaced close after an hour.
func (a *Apps) Close() {
	for _, one := range a.byName {
		for _, t := range one.transports {
			t.CloseIdleConnections()
		}
	}
}

// checkJSON names the line of a syntax error, and nothing that stands there.
func checkJSON(content []byte) error {
	if len(bytes.TrimSpace(content)) == 0 {
		return errors.New("it is empty")
	}
	if syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(content, new(json.RawMessage))); ok {
		return fmt.Errorf("it is not valid JSON, at line %d", 1+bytes.Count(content[:max(syntax.Offset-1, 0)], []byte("\n")))
	}
	return nil
}

// jsonFields decodes an object, and rejects a repeated name.
func jsonFields(content []byte) (map[string]json.RawMessage, error) {
	if err := checkJSON(content); err != nil {
		return nil, err
	}
	d := json.NewDecoder(bytes.NewReader(content))
	if start, _ := d.Token(); start != json.Delim('{') {
		return nil, errors.New("must be a JSON object")
	}
	fields := map[string]json.RawMessage{}
	for d.More() {
		token, _ := d.Token() // the syntax is checked
		name, value := fmt.Sprint(token), json.RawMessage{}
		if _ = d.Decode(&value); fields[name] != nil {
			return nil, fmt.Errorf("%.64q appears twice", name)
		}
		fields[name] = value
	}
	return fields, nil
}

// appSettings reads the fields of one app. It keeps the first error, and returns zero values after one.
type appSettings struct {
	dir    string
	read   func(path string) ([]byte, error)
	fields map[string]json.RawMessage

	err        error
	files      []byte // what it has read
	host       string
	transports []*http.Transport
}

func (s *appSettings) check(field string, err error) {
	if s.err == nil && err != nil {
		s.err = fmt.Errorf("%s: %w", field, err)
	}
}

func (s *appSettings) has(field string) bool {
	return s.fields[field] != nil && string(s.fields[field]) != "null"
}

func (s *appSettings) text(field string) (value string) {
	if !s.has(field) {
		s.check(field, errors.New("is required"))
	} else if json.Unmarshal(s.fields[field], &value) != nil || value == "" {
		s.check(field, errors.New("must be a string that is not empty"))
	}
	return value
}

func (s *appSettings) word(field string) string {
	value := s.text(field)
	if len(value) > maxAppWord || !appWord.MatchString(value) {
		s.check(field, errors.New("must be up to 512 letters, digits, '.' or '-', without spaces"))
	}
	return value
}

func (s *appSettings) flag(field string) (value bool) {
	if s.has(field) && json.Unmarshal(s.fields[field], &value) != nil {
		s.check(field, errors.New("must be true or false, without quotes"))
	}
	return value
}

func (s *appSettings) sound(field string) (sound pushoptions.Sound) {
	if s.has(field) {
		var err error
		sound, err = pushoptions.ParseSound(s.fields[field])
		s.check(field, err)
	}
	return sound
}

// channels reads the ids of Android channels by urgency. An urgency may have none.
func (s *appSettings) channels(field string) map[notify.Urgency]string {
	if !s.has(field) {
		return nil
	}
	entries, err := jsonFields(s.fields[field])
	if err != nil {
		s.check(field, fmt.Errorf(`%w; an example is {"low":"quiet","normal":"default","high":"urgent"}`, err))
	}
	channels := map[notify.Urgency]string{}
	for _, urgency := range []notify.Urgency{notify.UrgencyLow, notify.UrgencyNormal, notify.UrgencyHigh} {
		if value := entries[urgency.String()]; value != nil && string(value) != "null" {
			channels[urgency], err = pushoptions.ParseName(value)
			s.check(field+": "+urgency.String(), err)
		}
		delete(entries, urgency.String())
	}
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		s.check(field, fmt.Errorf("unknown urgency %.64q: the keys are low, normal and high", name))
	}
	return channels
}

func (s *appSettings) file(field string) []byte {
	name := s.text(field)
	if s.err != nil {
		return nil
	}
	path := name
	if !filepath.IsAbs(name) {
		path = filepath.Join(s.dir, name)
	}
	content, err := s.read(path)
	if failed, ok := errors.AsType[*fs.PathError](err); ok && !filepath.IsAbs(name) { // the value may be the secret itself
		err = fmt.Errorf("must be the path of a file, absolute or relative to %s: %w", s.dir, failed.Err)
	}
	s.check(field, err)
	s.files = append(s.files, content...)
	return content
}

func (s *appSettings) endpoint(field, address string) *endpoint {
	e, err := newEndpoint(address)
	if s.check(field, err); err != nil {
		return new(endpoint)
	}
	s.transports = append(s.transports, e.transport)
	return e
}

// origin returns the service at the app's url, or else at its standard address.
func (s *appSettings) origin(address string) *endpoint {
	if s.has("url") {
		address = strings.TrimRight(s.text("url"), "/")
	}
	e := s.endpoint("url", address)
	if s.host = e.host; strings.Count(address, "/") > 2 || strings.ContainsAny(address, "?#") {
		s.check("url", errors.New("must be an origin such as https://host:port, without a path"))
	}
	return e
}

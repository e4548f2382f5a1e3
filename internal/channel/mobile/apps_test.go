package mobile

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"herald/internal/notify/pushjson"
)

func TestABadAppsFileNamesAppAndField(t *testing.T) {
	google, apple := newSender(t, "fcm"), newSender(t, "apns")
	account, _ := os.ReadFile(google.File)
	key, _ := os.ReadFile(apple.File)
	dir := t.TempDir()
	for name, content := range map[string]string{
		"empty": "", "services.json": `{"project_info":{}}`,
		"plain.json": strings.Replace(string(account), google.URL, "http://example.com", 1),
		"ec.json":    string(pushjson.Marshal(object{"project_id": "p", "client_email": "e", "private_key": string(key)})),
	} {
		_ = os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600)
	}
	with := func(entry map[string]any, field string, value any) string {
		entry = maps.Clone(entry)
		entry[field] = value
		return string(pushjson.Marshal(object{"x": entry}))
	}
	expo := object{"provider": "expo"}
	for content, want := range map[string]string{
		"":                                   "it is empty",
		"{\n\"x\":{},\n}":                    "not valid JSON, at line 3",
		`[]`:                                 "must be a JSON object",
		`{"x":{},"x":{}}`:                    `"x" appears twice`,
		`{"a b":{}}`:                         `app "a b": a name must`,
		`{"x":null}`:                         `app "x": must be a JSON object`,
		`{"x":{"provider":"gcm"}}`:           `app "x": provider: must be`,
		with(expo, "sandbox", true):          `app "x": unknown field "sandbox"`,
		with(expo, "badgeUpdates", "no"):     `app "x": badgeUpdates: must be true or false`,
		with(expo, "url", "exp.host"):        `app "x": url: must be`,
		with(expo, "url", "http://exp.host"): `app "x": url: must be https`,

		with(expo, "sound", true):                              `app "x": sound: must be false, or the name`,
		with(expo, "androidChannels", "default"):               `app "x": androidChannels: must be a JSON object; an example is`,
		with(expo, "androidChannels", object{"High": "a"}):     `app "x": androidChannels: unknown urgency "High"`,
		with(expo, "androidChannels", object{"low": "quiet "}): `app "x": androidChannels: low: must be a string`,

		with(expo, "url", "http://127.0.0.1.example.com"):      `app "x": url: must be https`,
		with(expo, "url", "https://exp.host/--/api"):           `app "x": url: must be an origin`,
		with(expo, "accessTokenFile", "empty"):                 `app "x": accessTokenFile: must contain`,
		with(expo, "accessTokenFile", "SECRET"):                `app "x": accessTokenFile: must be the path`,
		with(apple.entry, "keyId", nil):                        `app "x": keyId: is required`,
		with(apple.entry, "teamId", 12):                        `app "x": teamId: must be a string`,
		with(apple.entry, "bundleId", "com.example "):          `app "x": bundleId: must be`,
		with(apple.entry, "sandbox", "true"):                   `app "x": sandbox: must be true or false`,
		with(apple.entry, "keyFile", string(key)):              `app "x": keyFile: must be the path`,
		with(apple.entry, "keyFile", google.File):              `app "x": keyFile: must be the .p8 file`,
		with(apple.entry, "keyFile", filepath.Join(dir, "no")): `app "x": keyFile: open `,
		with(google.entry, "credentialsFile", apple.File):      `app "x": credentialsFile: it is not valid JSON`,
		with(google.entry, "credentialsFile", "services.json"): `app "x": credentialsFile: it has no private_key`,
		with(google.entry, "credentialsFile", "ec.json"):       `app "x": credentialsFile: private_key: must be a private RSA key`,
		with(google.entry, "credentialsFile", "plain.json"):    `app "x": credentialsFile: token_uri: must be https`,
	} {
		_, err := ParseApps([]byte(content), dir, os.ReadFile, nil)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "SECRET") || strings.Contains(err.Error(), string(key[28:90])) {
			t.Errorf("%s: got %v, want %s", content, err, want)
		}
	}
}

func TestTheGuidesAppsFileIsValid(t *testing.T) {
	page, err := os.ReadFile("../../../docs/mobile-push.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n### 1. List your apps in a file\n")
	_, rest, _ := strings.Cut(section, "```json\n")
	content, _, _ := strings.Cut(rest, "```")
	keys := map[string]string{
		"fcm.json": newSender(t, "fcm").File, "key.p8": newSender(t, "apns").File, "expo-token": newSender(t, "expo").File,
	}
	apps, err := ParseApps([]byte(content), "", func(name string) ([]byte, error) { return os.ReadFile(keys[name]) }, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(apps.Names(), " "); got != "android expo ios" {
		t.Errorf("the apps are %q, want android, expo and ios", got)
	}
}

func TestOnlyLoopbackIsNotVerified(t *testing.T) {
	for address, verified := range map[string]bool{"https://exp.host": true, "https://localhost.example.com": true, "https://localhost:1": false, "https://[::1]:1": false} {
		if e, err := newEndpoint(address); err != nil || (e.transport.TLSClientConfig == nil) != verified {
			t.Errorf("%s: %v, want verified %v", address, err, verified)
		}
	}
}

func TestAppsHaveTheServicesOwnAddresses(t *testing.T) {
	apple := newSender(t, "apns").entry
	delete(apple, "url")
	sandbox := maps.Clone(apple)
	sandbox["sandbox"] = true
	apps, err := ParseApps(pushjson.Marshal(object{
		"api.push.apple.com": apple, "api.sandbox.push.apple.com": sandbox, "exp.host": object{"provider": "expo"},
		"fcm.googleapis.com": object{"provider": "fcm", "credentialsFile": newSender(t, "fcm").File},
	}), "", os.ReadFile, nil)
	if err != nil || len(apps.Names()) != 4 {
		t.Fatal(err)
	}
	for name, a := range apps.byName {
		if a.host != name {
			t.Errorf("%s is at %s", name, a.host)
		}
	}
}

func TestFilesAsWindowsSavesThem(t *testing.T) {
	eachService(t, func(t *testing.T, s *sender) {
		for _, wide := range []bool{false, true} {
			read := func(path string) ([]byte, error) {
				content, err := os.ReadFile(path)
				if path == "apps" {
					content, err = pushjson.Marshal(object{"a": s.entry}), nil
				}
				text := "\ufeff" + strings.ReplaceAll(string(content)+"\n", "\n", "\r\n")
				if content = []byte(text); wide {
					content = nil
					for _, unit := range utf16.Encode([]rune(text)) {
						content = append(content, byte(unit), byte(unit>>8))
					}
				}
				return content, err
			}
			apps, err := LoadApps("apps", read, nil)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(apps.Close)
			s.app = apps.byName["a"]
			s.expect(s.token("a"), hello, accepted)
		}
	})
}

package config

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
	"unicode/utf8"

	"github.com/alecthomas/kong"

	"herald/internal/base/input"
	"herald/internal/base/system"
)

// Entries is a list of secrets. A flag or a variable separates them by commas, so these
// cannot have one; a file has one a line. nil: not set.
type Entries []string

// Decode implements kong.MapperValue.
func (e *Entries) Decode(ctx *kong.DecodeContext) error {
	text, err := popText(ctx)
	*e = Entries{}
	if text != "" {
		*e = strings.Split(text, ",")
	}
	return err
}

// settingFile is the file form of a setting, <NAME>_FILE.
type settingFile struct {
	flag *kong.Flag // of the setting itself
	path string     // "" if it is not given
}

// addFileFlags gives each setting with the tag secret a second flag and variable:
// --api-keys-file and HERALD_API_KEYS_FILE for --api-keys and HERALD_API_KEYS. The tag file does
// that for settings that are no secret.
func (s *Settings) addFileFlags(app *kong.Kong) error {
	var flags []*kong.Flag
	for _, flag := range app.Model.Flags {
		flags = append(flags, flag)
		if !flag.Tag.Has("secret") && !flag.Tag.Has("file") {
			continue
		}
		setting := &settingFile{flag: flag}
		s.files = append(s.files, setting)
		form := "with one entry per line"
		if flag.Target.Kind() == reflect.String {
			form = "which has the value on one line"
		}
		if flag.Tag.Has("reload") {
			form += ". The gateway reloads the file when it changes"
		}
		envs := []string{flag.Envs[0] + "_FILE"}
		file := &kong.Flag{PlaceHolder: "PATH", Envs: envs, Value: &kong.Value{
			Name: flag.Name + "-file", Help: "Reads " + flag.Envs[0] + " from a file, " + form + ".",
			Mapper: kong.MapperFunc(decodeText), Tag: &kong.Tag{Envs: envs}, Target: reflect.ValueOf(&setting.path).Elem(),
		}}
		file.Flag = file
		flags = append(flags, file)
	}
	app.Model.Flags = flags
	return nil
}

// readFiles reads the files into their settings. It returns warnings about files of secrets that
// everyone may read.
func (s *Settings) readFiles() (warnings []string, err error) {
	if s.fromFile == nil {
		s.fromFile = map[string]bool{}
	}

	for _, file := range s.files {
		setting := file.flag.Envs[0]
		if file.path == "" || s.fromFile[setting] { // a command may load the settings more than once
			continue
		}
		name := setting + "_FILE"
		if text := file.flag.Target; text.Len() > 0 && text.String() != file.flag.Default {
			return nil, fmt.Errorf("%s and %s are both set: remove one", setting, name)
		}
		b, err := input.ReadFile(file.path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		lines, err := file.lines(b)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		info, err := os.Stat(file.path)
		if err == nil && system.WorldReadable(info) && file.flag.Tag.Has("secret") {
			warnings = append(warnings, fmt.Sprintf("%s: everyone on this machine may read %s: chmod o-r it", name, file.path))
		}
		if file.flag.Target.Kind() == reflect.String {
			file.flag.Target.SetString(lines[0])
		} else {
			file.flag.Target.Set(reflect.ValueOf(Entries(lines)))
		}
		s.fromFile[setting] = true
	}
	return warnings, nil
}

// lines returns the lines of the file without their ends. Empty lines do not count. There are no
// comments, because a secret may begin with any character.
func (s *settingFile) lines(content []byte) (lines []string, err error) {
	if content = input.Text(content); !utf8.Valid(content) || bytes.IndexByte(content, 0) >= 0 {
		return nil, fmt.Errorf("%s is not UTF-8 text", s.path)
	}
	for line := range strings.FieldsFuncSeq(string(content), func(r rune) bool { return r == '\r' || r == '\n' }) {
		line = strings.TrimPrefix(line, "\ufeff") // joined files have several marks
		if !s.flag.Tag.Has("secret") {
			line = strings.TrimSpace(line)
		}
		if strings.TrimSpace(line) != "" {
			lines = append(lines, line)
		}
	}
	switch {
	case len(lines) == 0:
		return nil, errors.New(s.path + " is empty")
	case len(lines) > 1 && s.flag.Target.Kind() == reflect.String:
		return nil, fmt.Errorf("%s has %d lines, but this setting takes one", s.path, len(lines))
	}
	return lines, nil
}

// Reread returns the lines of a setting's file; nil without a file, or if it is a pipe. A file that is
// missing is an error.
func (s *Settings) Reread(setting string) ([]string, error) {
	for _, f := range s.files {
		if f.path == "" || f.flag.Envs[0] != setting || isPipe(f.path) {
			continue
		}
		b, err := input.ReadFile(f.path)
		if err != nil {
			return nil, err
		}
		return f.lines(b)
	}
	return nil, nil
}

func isPipe(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.Mode().IsRegular()
}

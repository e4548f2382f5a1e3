package config

import (
	"fmt"
	"log/slog"
	"slices"

	"herald/internal/server/api/module"
)

// NewReloader returns the reloader of the settings that come from files, and applies the files once: one
// may have changed since it was read. It leaves out pipes, which can be read only once.
func (s *Settings) NewReloader(reloads []module.Reload, log *slog.Logger) (*Reloader, error) {
	r := &Reloader{log: log}
	for _, f := range s.files {
		if f.path == "" || !Readable(f.path) {
			continue
		}
		var reload module.Reload
		if i := slices.IndexFunc(reloads, func(r module.Reload) bool { return r.Setting == f.flag.Envs[0] }); i >= 0 {
			reload = reloads[i]
		}
		if f.flag.Tag.Has("reload") != (reload.Parse != nil) { // --help would be wrong
			return nil, fmt.Errorf("%s needs both the tag reload and a module that reloads it, or neither", f.flag.Envs[0])
		}
		r.sources = append(r.sources, s.source(f, reload, log))
	}
	for _, reload := range reloads {
		if reload.OtherFiles && !s.fromFile[reload.Setting] {
			r.sources = append(r.sources, &source{name: reload.Setting, load: func(read module.ReadFile) (func(), error) { return reload.Parse(nil, read) }})
		}
	}
	for _, source := range r.sources {
		r.judge(source, true)
	}
	return r, nil
}

// source returns the source of a setting's _FILE.
func (s *Settings) source(f *settingFile, r module.Reload, log *slog.Logger) *source {
	setting, parse := f.flag.Envs[0], r.Parse
	name := s.NameOf(setting)
	warned := s.suspicious[name] // leftovers that the log has already
	return &source{name: name, fixed: parse == nil, load: func(read module.ReadFile) (use func(), err error) {
		b, err := read(f.path)
		if parse == nil { // the file may be missing: it can be removed once the gateway has read it
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		lines, err := f.lines(b)
		if err != nil {
			return nil, err
		}
		if err := refuseUnexpanded(setting, lines); err != nil {
			return nil, fmt.Errorf("%s: %w", f.path, err)
		}
		apply, err := parse(lines, read)
		found := leftoversIn(setting, lines, true)
		if err != nil {
			return nil, withLeftover(fmt.Errorf("%s: %w", f.path, err), found)
		}
		return func() {
			apply()
			for _, text := range found {
				if !slices.Contains(warned, text) {
					log.Warn("settings", "warning", name+" "+text)
				}
			}
			warned = found
		}, nil
	}}
}

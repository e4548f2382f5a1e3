package box

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"herald/internal/redis/redisx"
)

const (
	socketName = "redis.sock"
	maxSocket  = 100 // bytes of a socket's path that every system accepts
)

// Socket returns the path of the server's socket. It may be too long to connect to; see Server.Address.
func (d *Dir) Socket() string { return filepath.Join(d.Store(), socketName) }

// dialable returns a name of the socket that is short enough, and valid in this process until release is
// called. The socket itself is always in the store, so processes need share no other directory.
func (d *Dir) dialable() (socket string, release func(), _ error) {
	store, err := os.Open(d.Store())
	if err != nil {
		return "", nil, explained(err)
	}
	if short := pathOf(store); len(d.Socket()) > maxSocket && short != "" {
		return filepath.Join(short, socketName), func() { _ = store.Close() }, nil
	}
	if _ = store.Close(); len(d.Socket()) <= maxSocket {
		return d.Socket(), func() {}, nil
	}
	return linkTo(d.Socket())
}

// pathOf returns a short path of an open directory, or "" on a system without /proc.
func pathOf(dir *os.File) string {
	path := fmt.Sprint("/proc/self/fd/", dir.Fd())
	if _, err := os.Stat(path); err != nil {
		return ""
	}
	return path
}

// linkTo makes a link in a new private directory with a random name.
func linkTo(socket string) (link string, release func(), _ error) {
	dir, err := os.MkdirTemp("/tmp", "herald-") // TMPDIR may be too long itself
	if err == nil {
		link, release = filepath.Join(dir, socketName), func() { _ = os.RemoveAll(dir) }
		if err = os.Symlink(socket, link); err == nil {
			return link, release, nil
		}
		release()
	}
	return "", nil, fmt.Errorf("%s is too long for a socket, and a link to it failed: %w", socket, err)
}

// askTimeout limits one command, whose caller tries again.
const askTimeout = 2 * time.Second

// ask runs a command on a connection of its own. Of an array it returns the length. A pooled client would
// pause between attempts, and so delay each start.
func ask(socket string, args ...string) (string, error) {
	conn, err := send(socket, args)
	if err != nil {
		return "", err
	}
	defer conn.Close()

	return readReply(bufio.NewReader(conn))
}

// askSettings returns the values of settings that every version has.
func askSettings(socket string, names ...string) (map[string]string, error) {
	conn, err := send(socket, append([]string{"CONFIG", "GET"}, names...))
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	r := bufio.NewReader(conn)
	if _, err := readReply(r); err != nil {
		return nil, err
	}

	values := map[string]string{}
	for range names {
		name, err := readReply(r)
		if err != nil {
			return nil, err
		}
		values[name], err = readReply(r)
		if err != nil {
			return nil, err
		}
	}
	return values, nil
}

func send(socket string, args []string) (net.Conn, error) {
	conn, err := net.DialTimeout("unix", socket, askTimeout)
	if err != nil {
		return nil, err
	}
	_ = conn.SetDeadline(time.Now().Add(askTimeout))

	request := fmt.Appendf(nil, "*%d\r\n", len(args))
	for _, arg := range args {
		request = fmt.Appendf(request, "$%d\r\n%s\r\n", len(arg), arg)
	}
	if _, err := conn.Write(request); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

func readReply(r *bufio.Reader) (string, error) {
	line, err := r.ReadString('\n')
	if err != nil {
		return "", err
	}
	switch text := strings.TrimSpace(line[1:]); line[0] {
	case '-':
		return "", errors.New(text)
	case '$':
		size, _ := strconv.ParseInt(text, 10, 64) // -1 is nil
		body, err := io.ReadAll(io.LimitReader(r, size))
		if err == nil && size >= 0 {
			_, err = r.Discard(len("\r\n"))
		}
		return string(body), err
	default:
		return text, nil
	}
}

// look returns the state of a server that responds, and its maxmemory.
func look(socket string) (_ State, maxMemory string, _ error) {
	info, err := ask(socket, "INFO", "persistence", "memory")
	if err != nil {
		return State{}, "", err
	}
	if redisx.InfoField(info, "loading") == "0" {
		return State{Phase: Ready}, redisx.InfoField(info, "maxmemory"), nil
	}
	percent, _ := strconv.ParseFloat(redisx.InfoField(info, "loading_loaded_perc"), 64) // or 0
	return State{Phase: Loading, Percent: min(int(percent), 99)}, "", nil
}

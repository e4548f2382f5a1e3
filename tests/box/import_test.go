package box

import (
	"bufio"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

// startPostgres returns the URL of a new server, which listens only on a Unix socket.
func startPostgres(t *testing.T) string {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if len(found) == 0 {
		redistest.Missing(t, "PostgreSQL is not installed")
	}

	dir, err := os.MkdirTemp("", "postgres") // another user cannot enter t.TempDir
	check(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })

	attributes := proctest.Attr(syscall.SIGQUIT)
	if os.Geteuid() == 0 { // PostgreSQL does not run as root
		nobody, err := user.Lookup("nobody")
		check(t, err)

		uid, _ := strconv.Atoi(nobody.Uid)
		gid, _ := strconv.Atoi(nobody.Gid)
		check(t, os.Chown(dir, uid, gid))
		attributes.Credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	}

	program := func(name string, args ...string) *exec.Cmd {
		cmd := exec.Command(filepath.Join(filepath.Dir(found[0]), name), args...)
		cmd.Dir = dir
		cmd.SysProcAttr = attributes
		return cmd
	}
	outputOf(t, program("initdb", "-D", dir, "-U", "app", "-A", "trust", "-E", "UTF8", "--no-locale", "--no-sync"))

	server := program("postgres", "-D", dir, "-k", dir, "-h", "", "-F", "-c", "timezone=Asia/Kolkata")
	check(t, server.Start())
	t.Cleanup(func() {
		_ = server.Process.Signal(syscall.SIGINT)
		_ = server.Wait()
	})

	url := "postgresql:///postgres?user=app&host=" + dir
	await.True(t, "PostgreSQL is ready", func() bool { return program("pg_isready", "-d", url).Run() == nil })

	return url
}

func outputOf(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()

	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}

	return string(out)
}

// startMariaDB returns a directory whose .my.cnf leads the client to a new server, which listens only on a Unix socket.
func startMariaDB(t *testing.T) string {
	const program = "/usr/sbin/mariadbd"
	if _, err := os.Stat(program); err != nil {
		redistest.Missing(t, "MariaDB is not installed")
	}

	dir, err := os.MkdirTemp("", "mariadb") // the path of a socket must be short
	check(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })

	me, err := user.Current()
	check(t, err)

	socket := filepath.Join(dir, "socket")
	check(t, os.Mkdir(filepath.Join(dir, "app"), 0o700)) // a database
	check(t, os.WriteFile(filepath.Join(dir, ".my.cnf"), []byte("[client]\nprotocol=socket\nsocket="+socket+"\n"), 0o600))

	server := exec.Command(program, "--no-defaults", "--user="+me.Username, "--datadir="+dir, "--socket="+socket, "--skip-networking",
		"--skip-grant-tables", "--default-time-zone=+05:30", "--character-set-server=utf8mb4", "--innodb-log-file-size=8M")
	server.SysProcAttr = proctest.Attr(syscall.SIGKILL)
	check(t, server.Start())
	t.Cleanup(func() {
		_ = server.Process.Kill()
		_ = server.Wait()
	})

	await.True(t, "MariaDB is ready", func() bool {
		return exec.Command("mysql", "--no-defaults", "-S", socket, "-e", "SELECT 1").Run() == nil
	})

	return dir
}

// importGuide has the commands of docs/import.md, and the files that it links to.
type importGuide struct{ table, psql, mysql, dryRun, store, show string }

func readImportGuide(t *testing.T) importGuide {
	guide := string(bytesOf(t, "../../docs/import.md"))

	b := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(guide, -1)
	if len(b) != 3 {
		t.Fatalf("the guide has %d blocks, want 3", len(b))
	}

	example := func(name string) string { return string(bytesOf(t, "../../examples/backend/"+name)) }

	return importGuide{
		table:  example("notifications.sql"),
		psql:   example("export-postgres.sh"),
		mysql:  example("export-mysql.sh"),
		dryRun: b[0][1],
		store:  b[1][1],
		show:   b[2][1],
	}
}

func TestIntegrationImportGuideForPostgres(t *testing.T) {
	guide := readImportGuide(t)
	database := startPostgres(t)

	sql := func(statement string) { outputOf(t, exec.Command("psql", database, "-Xc", statement)) }
	sql(guide.table)

	// Prisma's parameters stand before and after those that psql needs.
	prismaURL := strings.Replace(database, "?", "?schema=public&connection_limit=5&", 1) + "&pgbouncer=true"
	followImportGuide(t, guide, guide.psql, "DATABASE_URL="+prismaURL, "to_timestamp", sql)
}

func TestIntegrationImportGuideForMySQL(t *testing.T) {
	guide := readImportGuide(t)
	home := startMariaDB(t)

	sql := func(statement string) {
		statement = "SET sql_mode = 'NO_BACKSLASH_ESCAPES', time_zone = '+00:00'; " + statement
		outputOf(t, exec.Command("mysql", "--defaults-file="+home+"/.my.cnf", "--default-character-set=utf8mb4", "app", "-e", statement))
	}
	sql(`CREATE TABLE notifications (id serial, user_id varchar(64) NOT NULL, kind text, title text NOT NULL, body text, url text,
		created_at datetime(3) NOT NULL, read_at datetime, archived_at datetime)`)

	shell := followImportGuide(t, guide, guide.mysql, "HOME="+home, "from_unixtime", sql)

	// With a quote in a title the lines are invalid, and without one they only look wrong.
	withoutRaw := strings.Replace(guide.mysql, " --raw", "", 1) + strings.TrimSpace(guide.dryRun) + " || true"
	for _, want := range []string{"its backslashes are doubled: add --raw", "warning: every backslash seems to be doubled"} {
		if report := shell(withoutRaw); !strings.Contains(report, want) {
			t.Errorf("want %q:\n%s", want, report)
		}

		sql(`UPDATE notifications SET title = replace(title, '"', '')`)
	}
}

// followImportGuide runs the guide's steps with one of its recipes, and returns the shell. toTime is the SQL function
// that converts Unix seconds.
func followImportGuide(t *testing.T, guide importGuide, recipe, variable, toTime string, sql func(string)) func(string) string {
	work := t.TempDir()
	data := filepath.Join(work, "data")
	check(t, os.Symlink(gatewaytest.Build(t), filepath.Join(work, "gateway")))

	shell := func(script string) string {
		script = strings.ReplaceAll(script, "scripts/run.sh", "gateway")
		cmd := exec.Command("sh", "-ec", strings.ReplaceAll(script, "/var/lib/herald", data))
		cmd.Dir = work
		cmd.Env = []string{"PATH=" + work + ":" + os.Getenv("PATH"), variable, "API_KEY=" + gatewaytest.Key}
		return outputOf(t, cmd)
	}
	exportAndImport := func(want string) {
		report := shell(recipe + guide.store)
		if !strings.Contains(report, want) || !strings.Contains(report, "1 notification older than the retention of 90 days") {
			t.Errorf("want %q and one row that is too old:\n%s", want, report)
		}
	}

	const title = "\"Quoted\" C:\\new\\table\n\t日本語 مرحبا | 🎉"
	sent := time.Now().AddDate(0, 0, -60).Unix()
	at := func(seconds int64) string { return fmt.Sprintf("%s(%d)", toTime, seconds) }
	sql(fmt.Sprintf(`INSERT INTO notifications (user_id, kind, title, created_at, read_at, archived_at) VALUES
		('ana', 'mention', '%s', %s, NULL, NULL),
		('ana', '', 'Read', %[2]s, now(), NULL),
		('ana', NULL, 'Archived', %[2]s, NULL, now()),
		('ana', NULL, 'Too old', %s, NULL, NULL)`, title, at(sent), at(sent-40*24*3600)))

	report := shell(recipe + guide.dryRun)
	if !strings.Contains(report, "Would import 3 notifications") || strings.Contains(report, "warning") {
		t.Errorf("the dry run says:\n%s", report)
	}
	exportAndImport("Imported 3 notifications")

	// The gateway has no retention setting, and runs during the second import.
	g := gatewaytest.Start(t, gatewaytest.Settings("", "HERALD_DATA="+data, "PATH="+os.Getenv("PATH"))...)
	sql(fmt.Sprintf(`INSERT INTO notifications (user_id, title, created_at) VALUES ('ana', 'Latest', %s)`, at(sent+1)))
	exportAndImport("Imported 1 notification ")

	type message struct{ Title string }
	type item struct {
		TS      int64
		Message message
		Read    bool
	}
	var inbox struct {
		Items  []item
		Unread int
	}
	response := shell(strings.ReplaceAll(guide.show, "http://127.0.0.1:3000", g.URL))
	check(t, json.Unmarshal([]byte(response), &inbox))

	want := []item{
		{TS: sent * 1000, Message: message{title}},
		{TS: sent * 1000, Message: message{"Read"}, Read: true},
		{TS: sent*1000 + 1000, Message: message{"Latest"}},
	}
	if inbox.Unread != 2 || !slices.Equal(inbox.Items, want) {
		t.Errorf("the inbox is %s", response)
	}

	return shell
}

func TestADryRunCreatesNoDirectoryAndUsesItsSettings(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	temp := t.TempDir()
	env := settings(t, dir, "redis-server", "TMPDIR="+temp)

	sentAt := time.Now().AddDate(0, 0, -60).UnixMilli()
	row := fmt.Sprintf(`{"type":"notification","userId":"ana","sentAt":%d,"message":{"note":%q}}`+"\n", sentAt, strings.Repeat("x", 5000))
	file := writeTemp(t, strings.Repeat(row, 500))

	command(t, env, 0, "Would import 500 notifications", "import", "--dry-run", "--log-retention=1d", file)
	if _, err := os.Stat(dir); err == nil {
		t.Error("the dry run has created the directory")
	}
	if left, err := os.ReadDir(temp); len(left) > 0 || err != nil {
		t.Errorf("the dry run has left %v (%v)", left, err)
	}

	conf := filepath.Join(dir, "redis.conf")
	check(t, os.Mkdir(dir, 0o700))
	check(t, os.WriteFile(conf, []byte("maxmemory 4mb\n"), 0o600))
	command(t, env, 1, "do not fit", "import", "--dry-run", file)

	refusal := command(t, env, 1, "nothing was imported", "import", file)
	check(t, os.WriteFile(conf, []byte(regexp.MustCompile(`maxmemory \d+mb`).FindString(refusal)), 0o600))

	report := command(t, env, 0, "Imported 500 notifications", "import", file)
	if !strings.HasPrefix(report, "gateway: warning: message has no title or text in 500 notifications") {
		t.Errorf("the import does not begin with its warning:\n%s", report)
	}
}

// writeTable returns a file with 100 rows for each user, sorted by user. Every fourth row is unread.
func writeTable(t *testing.T, rows int) string {
	file, err := os.Create(filepath.Join(t.TempDir(), "notifications.jsonl"))
	check(t, err)
	defer file.Close()

	w := bufio.NewWriter(file)
	start := time.Now().Add(-101 * time.Hour)

	fmt.Fprintln(w, `{"type":"herald","version":1}`)
	for i := range rows {
		sentAt := start.Add(time.Duration(i%100) * time.Hour).Format(time.RFC3339Nano)
		fmt.Fprintf(w, `{"type":"notification","userId":"u%d","sentAt":%q,"kind":"comment.new","read":%t,`, i/100, sentAt, i%4 != 0)
		fmt.Fprintf(w, `"message":{"title":"Somebody has commented on your post in your project","url":"/posts/%07d","text":%q}}`+"\n",
			i, strings.Repeat(rand.Text(), 4))
	}
	fmt.Fprintln(w, `{"type":"end"}`)
	check(t, w.Flush())

	return file.Name()
}

func TestIntegrationImportContinuesAfterAKill(t *testing.T) {
	const users = 900
	env := settings(t, t.TempDir(), "redis-server")
	file := writeTable(t, 100*users)

	cmd := exec.CommandContext(t.Context(), gatewaytest.Build(t), "import", file)
	cmd.Env = env
	stderr, err := cmd.StderrPipe()
	check(t, err)
	check(t, cmd.Start())

	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		if strings.HasPrefix(lines.Text(), "importing: 50000 records (5") {
			check(t, cmd.Process.Kill())
			break
		}
	}
	if cmd.Wait() == nil {
		t.Fatal("the import ended without showing its progress")
	}

	command(t, env, 0, "that an earlier import has already stored", "import", file)

	g := gatewaytest.Start(t, env...)
	for i := range users {
		var inbox struct{ Unread int }
		g.Backend("GET", fmt.Sprintf("/users/u%d/inbox?limit=1", i), "").Decode(t, &inbox)
		if inbox.Unread != 25 {
			t.Fatalf("user %d has %d unread notifications, want 25", i, inbox.Unread)
		}
	}
}

func TestMeasureImport(t *testing.T) {
	if !*measure {
		t.Skip("needs -measure")
	}

	for _, rows := range []int{100_000, 1_000_000} {
		env := settings(t, t.TempDir(), "redis-server")
		g := gatewaytest.Start(t, env...) // so that Redis's CPU time does not count as the command's

		logCommand(t, env, "import", writeTable(t, rows))
		g.Stop()
	}
}

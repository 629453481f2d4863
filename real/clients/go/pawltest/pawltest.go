// Package pawltest runs a throwaway pawl server for a test, and causes faults.
package pawltest

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

const startTimeout = time.Minute

// Endpoints holds the HOST:PORT of each protocol. The Go client connects to REST.
type Endpoints struct {
	GRPC, RESP, REST, Etcd, HTTP string
}

// Options configures [StartServer].
type Options struct {
	Flags       []string // Further flags for pawld.
	Restartable bool     // Keeps the data in a temporary directory, for Restart.
}

// Server is a running `pawld --dev`. Its methods fail the test if they cannot do their job.
type Server struct {
	Endpoints

	t           testing.TB
	flags       []string
	restartable bool
	process     *exec.Cmd
}

// Start runs `pawld --dev` with further flags until the test ends or its process dies. The program is $PAWLD, or else
// pawld from PATH. If it does not start, the test fails.
func Start(t testing.TB, flags ...string) Endpoints {
	t.Helper()
	return StartServer(t, Options{Flags: flags}).Endpoints
}

// StartServer is like [Start], for a test that causes faults.
func StartServer(t testing.TB, options Options) *Server {
	t.Helper()
	s := &Server{t: t, restartable: options.Restartable}
	s.flags = append([]string{"--dev", "--stop-on-eof"}, options.Flags...)
	if options.Restartable {
		s.flags = append(s.flags, "--dev-data", t.TempDir())
	}
	t.Cleanup(s.kill)
	s.start()
	return s
}

// Restart kills the server, and starts it again with its data and endpoints.
func (s *Server) Restart() {
	s.t.Helper()
	if !s.restartable {
		s.t.Fatal("pawltest: this server has its data in memory; start it with Options.Restartable")
	}
	s.kill()
	s.start()
}

// portFlags repeats the ports of the previous start, except those that the test has chosen.
func (s *Server) portFlags() (flags []string) {
	ports := map[string]string{"--grpc": s.GRPC, "--resp": s.RESP, "--rest": s.REST, "--etcd": s.Etcd, "--http": s.HTTP}
	for _, flag := range s.flags {
		name, _, _ := strings.Cut(flag, "=")
		delete(ports, name)
	}
	for name, endpoint := range ports {
		if endpoint != "" {
			flags = append(flags, name, endpoint)
		}
	}
	return flags
}

func (s *Server) start() {
	s.t.Helper()
	program := os.Getenv("PAWLD")
	if program == "" {
		program = "pawld"
	}
	process := exec.Command(program, append(s.portFlags(), s.flags...)...)
	process.Stderr = os.Stderr
	if _, err := process.StdinPipe(); err != nil {
		s.t.Fatalf("pawltest: %v", err)
	}
	output, err := process.StdoutPipe()
	if err == nil {
		err = process.Start()
	}
	if err != nil {
		s.t.Fatalf("pawltest: %v; put pawld in PATH, or set PAWLD", err)
	}
	s.process = process
	defer time.AfterFunc(startTimeout, func() { _ = process.Process.Kill() }).Stop()
	if err := json.NewDecoder(output).Decode(&s.Endpoints); err != nil {
		s.t.Fatalf("pawltest: pawld did not become ready (%v); its standard error says why", err)
	}
}

func (s *Server) kill() {
	if s.process != nil {
		_ = s.process.Process.Kill()
		_ = s.process.Wait()
		s.process = nil
	}
}

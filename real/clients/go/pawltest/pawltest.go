// Package pawltest runs a throwaway pawl server for a test.
package pawltest

import (
	"encoding/json"
	"os"
	"os/exec"
	"testing"
	"time"
)

const startTimeout = time.Minute

// Endpoints holds the HOST:PORT of each protocol. The Go client connects to REST.
type Endpoints struct {
	GRPC, RESP, REST, Etcd, HTTP string
}

// Start runs `pawld --dev` with further flags until the test ends or its process dies. The program is $PAWLD, or else
// pawld from PATH. If it does not start, the test fails.
func Start(t testing.TB, flags ...string) Endpoints {
	t.Helper()
	program := os.Getenv("PAWLD")
	if program == "" {
		program = "pawld"
	}
	server := exec.Command(program, append([]string{"--dev", "--stop-on-eof"}, flags...)...)
	server.Stderr = os.Stderr
	if _, err := server.StdinPipe(); err != nil {
		t.Fatalf("pawltest: %v", err)
	}
	output, err := server.StdoutPipe()
	if err == nil {
		err = server.Start()
	}
	if err != nil {
		t.Fatalf("pawltest: %v; put pawld in PATH, or set PAWLD", err)
	}
	kill := func() { _ = server.Process.Kill() }
	t.Cleanup(func() {
		kill()
		_ = server.Wait()
	})
	defer time.AfterFunc(startTimeout, kill).Stop()
	var endpoints Endpoints
	if err := json.NewDecoder(output).Decode(&endpoints); err != nil {
		t.Fatalf("pawltest: pawld did not become ready (%v); its standard error says why", err)
	}
	return endpoints
}

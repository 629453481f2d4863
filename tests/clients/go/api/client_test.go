package api

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"pawl"
)

func TestInvalidConfig(t *testing.T) {
	valid := []string{"http://" + node}
	for _, config := range []pawl.Config{
		{},
		{Endpoints: []string{""}},
		{Endpoints: []string{node + "," + node}},
		{Endpoints: []string{node + "999"}},
		{Endpoints: []string{"grpc://" + node}},
		{Endpoints: []string{"user:secret@" + node}},
		{Endpoints: valid, CAFile: "ca.crt"},
		{Endpoints: valid, KeyFile: "client.key"},
		{Endpoints: valid, User: "user"},
		{Endpoints: valid, User: "user", Password: "secret", Token: "secret"},
		{Endpoints: valid, Token: "secret\nsecret"},
		{Endpoints: valid, TokenFile: os.DevNull},
		{Endpoints: valid, Proxy: "secret"},
		{Endpoints: valid, Timeout: -1},
	} {
		_, err := pawl.New(config)
		is(t, err, pawl.ErrInvalidArgument)
		equal(t, strings.Contains(fmt.Sprint(err), "secret"), false)
	}
	missing := filepath.Join(t.TempDir(), "token")
	is(t, errorOf(pawl.New(pawl.Config{Endpoints: valid, TokenFile: missing})), fs.ErrNotExist)
}

func TestCloseEndsEverything(t *testing.T) {
	c := connect(t)
	lock := must(c.Lock(ctx, lockOp(t)))
	watcher := must(c.Watch(ctx, pawl.WatchOp{Key: t.Name()}))
	mirror := must(c.Mirror(ctx, pawl.MirrorOp{Prefix: t.Name()}))
	ended := make(chan error)
	go func() { ended <- errorOf(mirror.Snapshots(ctx).Collect()) }()
	go func() { ended <- c.Lead(ctx, lockOp(t), nil) }()
	go func() { ended <- errorOf(c.Lock(ctx, lockOp(t))) }()
	go func() { ended <- errorOf(c.Observe(ctx, t.Name()).Collect()) }()
	go func() { ended <- errorOf(watcher.Collect()) }()
	get(c, t.Name())
	c.Close()
	for _, err := range []error{<-ended, <-ended, <-ended, <-ended, <-ended, lock.Err(),
		errorOf(mirror.Get("k")), errorOf(c.Set(ctx, set("k", "")))} {
		is(t, err, pawl.ErrClosed)
	}
	stacks := make([]byte, 1<<20)
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		running := string(stacks[:runtime.Stack(stacks, true)])
		if !strings.Contains(running, "\npawl.") {
			break
		} else if time.Now().After(deadline) {
			t.Fatalf("goroutines outlive the client:\n%s", running)
		}
	}
	equal(t, must(connect(t).GetLock(ctx, lockOp(t).Name)), nil)
}

func TestCancellationKeepsTheCertainty(t *testing.T) {
	writing, cancel := context.WithCancel(ctx)
	defer cancel()
	c := connectTo(t, intercept(t, func(_ http.ResponseWriter, r *http.Request, _ http.Handler) {
		cancel()
		<-r.Context().Done()
	}))
	is(t, errorOf(c.Set(writing, set("k", ""))), context.Canceled, pawl.ErrOutcomeUnknown)
	equal(t, errorOf(c.Set(writing, set("k", ""))).(*pawl.Error).Certainty, pawl.DidNotHappen)
}

func TestShortDeadlinesLeaveASilentNode(t *testing.T) {
	var requests atomic.Int32
	c := connectTo(t, intercept(t, func(_ http.ResponseWriter, r *http.Request, _ http.Handler) {
		requests.Add(1)
		<-r.Context().Done()
	}), node)
	for timeout := 50 * time.Millisecond; requests.Load() < 8; timeout *= 2 {
		short, cancel := context.WithTimeout(ctx, timeout)
		_, err := c.Get(short, pawl.GetOp{Key: "k"})
		cancel()
		if err == nil {
			return
		}
		is(t, err, context.DeadlineExceeded, pawl.ErrTimedOut)
	}
	t.Error("the client stayed on the silent node")
}

func TestOneWrongPortIsSkipped(t *testing.T) {
	wrong := intercept(t, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		http.Error(w, "only GET and HEAD are served", http.StatusMethodNotAllowed)
	})
	is(t, errorOf(connectTo(t, wrong, wrong).Set(ctx, set(t.Name(), ""))), pawl.ErrUnsupported)
	is(t, errorOf(connectTo(t, wrong, node).Set(ctx, set(t.Name(), ""))), nil)
}

func TestLoggerAndHook(t *testing.T) {
	balancer := intercept(t, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusBadGateway)
		must(io.WriteString(w, `{"code": 502, "response": {}}`))
	})
	lines := make(chan string, 10)
	var c *pawl.Client
	c = must(pawl.New(pawl.Config{
		Endpoints: []string{balancer, balancer, node}, OrderedEndpoints: true,
		Logger: pawl.PrintfLogger(func(format string, args ...any) { lines <- fmt.Sprintf(format, args...) }),
		OnStateChange: func(state pawl.State) {
			if !state.Connected {
				get(c, "k")
				panic("from the hook")
			}
		},
	}))
	defer c.Close()
	get(c, "k")
	for _, want := range []string{`WARN pawl: connection failed endpoint="` + balancer, "from the hook", node} {
		if line := <-lines; !strings.Contains(line, want) {
			t.Errorf("logged %q, want %q", line, want)
		}
	}
}

func TestConcurrentCallsShareConnections(t *testing.T) {
	var addresses sync.Map
	var connections atomic.Int32
	c := connectTo(t, intercept(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if _, known := addresses.LoadOrStore(r.RemoteAddr, true); !known {
			connections.Add(1)
		}
		node.ServeHTTP(w, r)
	}))
	const calls = 1000
	values, seen := make(chan int64), map[int64]bool{}
	for i := 0; i < calls; i++ {
		go func() { values <- must(c.Next(ctx, pawl.NextOp{Name: t.Name(), Create: true})) }()
	}
	for i := 0; i < calls; i++ {
		seen[<-values] = true
	}
	equal(t, len(seen), calls)
	if count := connections.Load(); count > calls/2 {
		t.Errorf("%d calls used %d connections", calls, count)
	}
}

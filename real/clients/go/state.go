package pawl

import (
	"fmt"
	"sync"
)

// Logger takes a message followed by alternating names and values. A *slog.Logger is one.
type Logger interface {
	Info(message string, args ...any)
	Warn(message string, args ...any)
}

// PrintfLogger makes a [Logger] of a function such as log.Printf.
type PrintfLogger func(format string, args ...any)

// Info implements [Logger].
func (p PrintfLogger) Info(message string, args ...any) { p.print("INFO", message, args) }

// Warn implements [Logger].
func (p PrintfLogger) Warn(message string, args ...any) { p.print("WARN", message, args) }

func (p PrintfLogger) print(level, message string, args []any) {
	for i := 0; i+1 < len(args); i += 2 {
		message += fmt.Sprintf(" %v=%q", args[i], fmt.Sprint(args[i+1]))
	}
	p("%s pawl: %s", level, message)
}

// State says whether the client reaches a node. A node that responds may still lack a quorum.
type State struct {
	Connected bool
	Endpoint  string
	Err       error // Why the client is not connected.
}

// stateReporter queues changes, so that a hook may block or call the client.
type stateReporter struct {
	logger Logger
	hook   func(State)

	mu     sync.Mutex
	latest *State
	queue  []State // The first one is being delivered.
}

func (r *stateReporter) report(state State) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.latest != nil && r.latest.Connected == state.Connected {
		return
	}
	r.latest = &state
	if r.queue = append(r.queue, state); len(r.queue) == 1 {
		go r.drain()
	}
}

func (r *stateReporter) drain() {
	r.mu.Lock()
	for ; len(r.queue) > 0; r.queue = r.queue[1:] {
		state := r.queue[0]
		r.mu.Unlock()
		r.deliver(state)
		r.mu.Lock()
	}
	r.mu.Unlock()
}

func (r *stateReporter) deliver(state State) {
	if state.Connected {
		r.logger.Info("connected", "endpoint", state.Endpoint)
	} else {
		r.logger.Warn("connection failed", "endpoint", state.Endpoint, "error", state.Err)
	}
	defer func() {
		if value := recover(); value != nil {
			r.logger.Warn("OnStateChange panicked", "error", value)
		}
	}()
	if r.hook != nil {
		r.hook(state)
	}
}

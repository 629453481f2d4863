package pawl

import (
	"context"
	"sync"
	"time"
)

// endpoints chooses the node for all calls of a client. Until that node has responded, one call probes it and the
// others wait, so the rate of connections in an outage does not depend on the number of calls.
type endpoints struct {
	config   *Config
	urls     []string
	reporter stateReporter

	mu          sync.Mutex
	credentials credentials
	generation  int // Increases with each move to the next URL.
	responding  bool
	probe       *target
	changed     chan struct{} // Closed and replaced when waiting calls should look again.
	failures    int           // Since the last response.
	backoff     backoff
	reconnectAt time.Time
	failure     *Error // The latest connection failure, unless a response followed.
}

// target is the destination of one attempt.
type target struct {
	credentials
	url        string
	generation int
	isProbe    bool
	deadline   time.Time
}

func newEndpoints(config *Config) (*endpoints, error) {
	if err := config.validate(); err != nil {
		return nil, err
	}
	urls, err := config.baseURLs()
	if err != nil {
		return nil, err
	}
	e := &endpoints{config: config, urls: urls, changed: make(chan struct{})}
	e.reporter.logger, e.reporter.hook = config.Logger, config.OnStateChange
	for i := len(urls) - 1; i > 0 && !config.OrderedEndpoints; i-- {
		j := randomBelow(i + 1)
		urls[i], urls[j] = urls[j], urls[i]
	}
	return e, e.credentials.load(config)
}

// pick waits until an attempt may start, or returns nil if ctx ends first. The caller must release the target.
func (e *endpoints) pick(ctx context.Context, timeout time.Duration) *target {
	for ctx.Err() == nil {
		t, pause, changed := e.tryPick(timeout)
		if t != nil {
			return t
		}
		if pause > 0 {
			sleep(ctx, pause)
			continue
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return nil
}

func (e *endpoints) tryPick(timeout time.Duration) (t *target, pause time.Duration, changed <-chan struct{}) {
	e.mu.Lock()
	defer e.mu.Unlock()
	t = &target{url: e.urls[e.generation%len(e.urls)], generation: e.generation, deadline: time.Now().Add(timeout)}
	if !e.responding {
		// A call with a short timeout, such as a renewal, does not wait for a probe that may take longer.
		if pause = time.Until(e.reconnectAt); pause > 0 || e.probe != nil && !e.probe.deadline.After(t.deadline) {
			return nil, pause, e.changed
		}
		_ = e.credentials.load(e.config) // Keeps the previous content.
		t.isProbe, e.probe = true, t
	}
	t.credentials = e.credentials
	return t, 0, nil
}

func (e *endpoints) release(t *target) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.probe == t {
		e.endProbe()
	}
}

func (e *endpoints) endProbe() {
	close(e.changed)
	e.probe, e.changed = nil, make(chan struct{})
}

// responded records any response from pawl. Like the next two, it ignores a node that the client has left.
func (e *endpoints) responded(t *target) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if t.generation == e.generation && !e.responding {
		e.responding, e.failures, e.backoff, e.failure = true, 0, backoff{}, nil
		e.endProbe()
		e.reporter.report(State{Connected: true, Endpoint: t.url})
	}
}

// leave moves on without a connection failure.
func (e *endpoints) leave(t *target) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if t.generation == e.generation && len(e.urls) > 1 {
		e.advance()
	}
}

// failed moves on after a connection failure, and pauses after each round of the endpoints.
func (e *endpoints) failed(t *target, failure *Error) {
	e.mu.Lock()
	isCurrent := t.generation == e.generation
	if isCurrent {
		e.failure = failure
		if e.failures++; e.failures%len(e.urls) == 0 {
			e.reconnectAt = time.Now().Add(e.backoff.next())
		}
		e.advance()
		e.reporter.report(State{Endpoint: t.url, Err: failure})
	}
	e.mu.Unlock()
	if isCurrent {
		t.transport.CloseIdleConnections()
	}
}

func (e *endpoints) advance() {
	e.generation++
	e.responding = false
	e.endProbe()
}

// failureOr returns the connection failure that currently holds calls back, if there is one.
func (e *endpoints) failureOr(fallback *Error) *Error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.failure == nil {
		return fallback
	}
	return e.failure
}

// reload reads the credentials again, and reports whether they differ from those that were refused.
func (e *endpoints) reload(refused *target) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	_ = e.credentials.load(e.config) // Keeps the previous content.
	return e.credentials != refused.credentials
}

func (e *endpoints) close() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.credentials.transport.CloseIdleConnections()
}

package pawl

import (
	"context"
	"net/http"
	"sync"
	"time"
)

// endpoints chooses the node for all calls of a client. Until that node has responded, one call probes it and the
// others wait, so the rate of connections in an outage does not depend on the number of calls.
type endpoints struct {
	config   *Config
	reporter stateReporter
	mark     latestMark

	open        context.Context // Ends lookups.
	endOpen     context.CancelFunc
	firstUse    sync.Once
	firstLookup context.Context // Ends when the first call may connect.

	mu          sync.Mutex
	all         []*endpoint
	current     *node
	credentials credentials
	generation  int // Increases with each move to another node.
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
	mark       *latestMark
	node       *node
	url        string
	transport  *http.Transport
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
	e := &endpoints{config: config, changed: make(chan struct{})}
	e.reporter.logger, e.reporter.hook = config.Logger, config.OnStateChange
	e.open, e.endOpen = context.WithCancel(context.Background())
	if !config.OrderedEndpoints {
		shuffle(urls)
	}
	for _, url := range urls {
		e.all = append(e.all, newEndpoint(url, config))
	}
	e.current = e.all[0].nodes[0]
	return e, e.credentials.load(config)
}

// nodes needs the mutex.
func (e *endpoints) nodes() (nodes []*node) {
	for _, it := range e.all {
		nodes = append(nodes, it.nodes...)
	}
	return nodes
}

func (e *endpoints) nodeCount() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return len(e.nodes())
}

// lookUp resolves the names in the background, so that a slow resolver delays no failover. It needs the mutex.
func (e *endpoints) lookUp() *sync.WaitGroup {
	var running sync.WaitGroup
	for _, it := range e.all {
		if it.host == "" || it.isLookingUp || time.Since(it.lookupAt) < lookupInterval {
			continue
		}
		it.isLookingUp, it.lookupAt = true, time.Now()
		running.Add(1)
		go func(it *endpoint) {
			defer running.Done()
			addresses, err := lookUpNodes(e.open, it.host, e.config.OrderedEndpoints)
			e.mu.Lock()
			defer e.mu.Unlock()
			if it.isLookingUp = false; err != nil {
				return // The previous addresses may still work.
			}
			if it.setAddresses(addresses); e.position() < 0 {
				e.moveTo(it.nodes[0])
			}
		}(it)
	}
	return &running
}

func (e *endpoints) startFirstLookup() {
	e.mu.Lock()
	defer e.mu.Unlock()
	var done context.CancelFunc
	e.firstLookup, done = context.WithTimeout(e.open, firstLookupWait)
	running := e.lookUp()
	go func() {
		running.Wait()
		done()
	}()
}

// pick waits until an attempt may start, or returns nil if ctx ends first. The caller must release the target.
func (e *endpoints) pick(ctx context.Context, timeout time.Duration) *target {
	e.firstUse.Do(e.startFirstLookup)
	select {
	case <-e.firstLookup.Done():
	case <-ctx.Done():
	}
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
	t = &target{node: e.current, url: e.current.endpoint.url, generation: e.generation, deadline: time.Now().Add(timeout)}
	t.mark = &e.mark
	if !e.responding {
		// A call with a short timeout, such as a renewal, does not wait for a probe that may take longer.
		if pause = time.Until(e.reconnectAt); pause > 0 || e.probe != nil && !e.probe.deadline.After(t.deadline) {
			return nil, pause, e.changed
		}
		_ = e.credentials.load(e.config) // Keeps the previous content.
		t.isProbe, e.probe = true, t
	}
	t.credentials, t.transport = e.credentials, t.node.transportLike(e.credentials.template)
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
		t.node.isWrongPort = false
		e.endProbe()
		e.reporter.report(State{Connected: true, Endpoint: t.url})
	}
}

// leave moves on without a connection failure.
func (e *endpoints) leave(t *target) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if t.generation == e.generation && len(e.nodes()) > 1 {
		e.advance()
	}
	e.lookUp()
}

// failed moves on after a connection failure, and pauses after each round of the nodes.
func (e *endpoints) failed(t *target, failure *Error) {
	e.mu.Lock()
	isCurrent := t.generation == e.generation
	if isCurrent {
		e.failure, t.node.isWrongPort = failure, failure.Code == ErrUnsupported
		if e.failures++; e.failures%len(e.nodes()) == 0 {
			e.reconnectAt = time.Now().Add(e.backoff.next())
		}
		e.advance()
		e.lookUp()
		e.reporter.report(State{Endpoint: t.url, Err: failure})
	}
	e.mu.Unlock()
	if isCurrent {
		t.transport.CloseIdleConnections()
	}
}

// areAllWrongPorts reports whether no node is worth another attempt.
func (e *endpoints) areAllWrongPorts() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, n := range e.nodes() {
		if !n.isWrongPort {
			return false
		}
	}
	return true
}

// position returns the index of the current node, or -1 if a lookup has removed it.
func (e *endpoints) position() int {
	for i, n := range e.nodes() {
		if n == e.current {
			return i
		}
	}
	return -1
}

func (e *endpoints) advance() {
	nodes := e.nodes()
	e.moveTo(nodes[(e.position()+1)%len(nodes)])
}

func (e *endpoints) moveTo(next *node) {
	e.current = next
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
	e.endOpen()
	for _, n := range e.nodes() {
		n.closeIdleConnections()
	}
}

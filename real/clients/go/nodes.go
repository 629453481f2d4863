package pawl

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"sort"
	"time"
)

const (
	// How long a client's first call waits for addresses. After that it connects by name.
	firstLookupWait = 200 * time.Millisecond
	lookupInterval  = time.Second
)

// endpoint is one configured URL, and the nodes that its host name stands for. endpoints.mu guards it.
type endpoint struct {
	url         string
	host        string // Empty if there is nothing to look up: for an IP address, and behind a proxy.
	nodes       []*node
	lookupAt    time.Time
	isLookingUp bool
}

// node is one destination of connections. Requests and certificates always use the endpoint's URL.
type node struct {
	endpoint    *endpoint
	address     string // An IP address. If it is empty, net/http resolves the name.
	isWrongPort bool   // The latest attempt reached another of pawld's ports.

	template, transport *http.Transport
}

func newEndpoint(baseURL string, config *Config) *endpoint {
	e := &endpoint{url: baseURL}
	e.nodes = []*node{{endpoint: e}}
	if parsed, err := url.Parse(baseURL); err == nil && config.Proxy == "" {
		if _, err := netip.ParseAddr(parsed.Hostname()); err != nil {
			e.host = parsed.Hostname()
		}
	}
	return e
}

// lookUpNodes returns one address for each node, IPv4 first. A name with at most one address of each family is a
// single node, which is reached by name.
func lookUpNodes(ctx context.Context, host string, isOrdered bool) ([]string, error) {
	found, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if !isOrdered {
		shuffle(found)
	}
	sort.SliceStable(found, func(i, j int) bool { return found[i].IP.To4() != nil && found[j].IP.To4() == nil })
	var addresses []string
	seen, families := map[string]bool{}, map[bool]bool{}
	for _, it := range found {
		if address := it.String(); !seen[address] {
			seen[address], families[it.IP.To4() == nil] = true, true
			addresses = append(addresses, address)
		}
	}
	if len(addresses) == len(families) {
		return []string{""}, err
	}
	return addresses, err
}

// setAddresses keeps the nodes that remain, in their order and with their connections.
func (e *endpoint) setAddresses(addresses []string) {
	isNew := map[string]bool{}
	for _, address := range addresses {
		isNew[address] = true
	}
	var nodes []*node
	for _, n := range e.nodes {
		if isNew[n.address] {
			nodes, isNew[n.address] = append(nodes, n), false
		} else {
			n.closeIdleConnections()
		}
	}
	for _, address := range addresses {
		if isNew[address] {
			nodes = append(nodes, &node{endpoint: e, address: address})
		}
	}
	e.nodes = nodes
}

// transportLike returns the node's own pool of connections, which it replaces when the TLS settings have changed.
func (n *node) transportLike(template *http.Transport) *http.Transport {
	if n.template == template {
		return n.transport
	}
	n.closeIdleConnections()
	n.template, n.transport = template, template.Clone()
	if n.address != "" {
		n.transport.DialContext = func(ctx context.Context, network, named string) (net.Conn, error) {
			_, port, _ := net.SplitHostPort(named)
			return template.DialContext(ctx, network, net.JoinHostPort(n.address, port))
		}
	}
	return n.transport
}

func (n *node) closeIdleConnections() {
	if n.transport != nil {
		n.transport.CloseIdleConnections()
	}
}

func (n *node) String() string {
	if n.address == "" {
		return n.endpoint.url
	}
	return n.endpoint.url + " (" + n.address + ")"
}

func shuffle[T any](items []T) {
	for i := len(items) - 1; i > 0; i-- {
		j := randomBelow(i + 1)
		items[i], items[j] = items[j], items[i]
	}
}

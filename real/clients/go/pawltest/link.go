package pawltest

import (
	"io"
	"net"
	"sync"
)

// Link is a TCP proxy on loopback. Give a client its Endpoint instead of the server's.
type Link struct {
	Endpoint string

	mu          sync.Mutex
	isCut       bool
	connections map[net.Conn]bool
}

// Link returns a new way to the REST port, which can be cut. It closes when the test ends.
func (s *Server) Link() *Link {
	s.t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		s.t.Fatalf("pawltest: %v", err)
	}
	link := &Link{Endpoint: listener.Addr().String(), connections: map[net.Conn]bool{}}
	s.t.Cleanup(func() {
		_ = listener.Close()
		link.Cut()
	})
	go func(target string) {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go link.serve(client, target)
		}
	}(s.REST)
	return link
}

// Cut closes all connections, and each new one at once, until Heal.
func (l *Link) Cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isCut = true
	for client := range l.connections {
		_ = client.Close()
	}
}

// Heal accepts connections again.
func (l *Link) Heal() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isCut = false
}

func (l *Link) serve(client net.Conn, target string) {
	defer client.Close()
	if !l.admit(client) {
		return
	}
	defer l.forget(client)
	server, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	go func() {
		defer server.Close()
		_, _ = io.Copy(server, client)
	}()
	_, _ = io.Copy(client, server)
}

func (l *Link) admit(client net.Conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.isCut {
		l.connections[client] = true
	}
	return !l.isCut
}

func (l *Link) forget(client net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.connections, client)
}

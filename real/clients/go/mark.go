package pawl

import (
	"net/http"
	"sync"
)

const markHeader = "Pawl-Mark"

// latestMark is the greatest mark that any cluster has given a client. Every request sends it, and a cluster that a
// restored one has replaced then refuses the request.
type latestMark struct {
	mu   sync.Mutex
	mark string
}

func (m *latestMark) addTo(header http.Header) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.mark != "" {
		header.Set(markHeader, m.mark)
	}
}

func (m *latestMark) observe(header http.Header) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if mark := header.Get(markHeader); mark > m.mark {
		m.mark = mark
	}
}

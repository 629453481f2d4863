// A replicated set on HashiCorp's Raft. $HOST names this member, and $PEERS all of them.
//
//	POST /add            adds the body
//	GET  /set            reads the set through the log
//	GET  /copy           reads this member's own copy
//	POST /transfer?to=H  makes H the leader
package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb"
)

const (
	raftPort = ":7000"
	httpPort = ":8000"
	timeout  = 10 * time.Second
)

var (
	cacheSize     = flag.Int("log-cache", 0, "the number of entries in a LogCache")
	snapshotEvery = flag.Uint64("snapshot-every", 0, "the entries between two snapshots, if not the default")
	stallAt       = flag.String("stall-at", "", "a probe: a log line with this text takes three seconds")
)

type set struct {
	sync.Mutex
	elements []string
}

func (s *set) Apply(entry *raft.Log) interface{} {
	s.Lock()
	defer s.Unlock()
	s.elements = append(s.elements, string(entry.Data))
	return nil
}

func (s *set) encode() []byte {
	s.Lock()
	defer s.Unlock()
	return must(json.Marshal(s.elements))
}

func (s *set) Snapshot() (raft.FSMSnapshot, error) { return snapshot(s.encode()), nil }

func (s *set) Restore(source io.ReadCloser) error {
	s.Lock()
	defer s.Unlock()
	return json.NewDecoder(source).Decode(&s.elements)
}

type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	_, err := sink.Write(s)
	return err
}

func (snapshot) Release() {}

type stallingLog struct{}

func (stallingLog) Write(line []byte) (int, error) {
	if *stallAt != "" && bytes.Contains(line, []byte(*stallAt)) {
		time.Sleep(3 * time.Second)
	}
	return os.Stderr.Write(line)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func start(host string, state *set) *raft.Raft {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(host)
	config.LogLevel = "INFO"
	config.LogOutput = stallingLog{}
	if *snapshotEvery > 0 {
		config.SnapshotThreshold = *snapshotEvery
		config.TrailingLogs = *snapshotEvery / 2
		config.SnapshotInterval = time.Second
	}
	store := must(raftboltdb.NewBoltStore("raft.db"))
	var entries raft.LogStore = store
	if *cacheSize > 0 {
		entries = must(raft.NewLogCache(*cacheSize, store))
	}
	snapshots := must(raft.NewFileSnapshotStore(".", 2, os.Stderr))
	transport := must(raft.NewTCPTransport(raftPort, address(host), 3, timeout, os.Stderr))
	if !must(raft.HasExistingState(entries, store, snapshots)) {
		var members raft.Configuration
		for _, peer := range strings.Split(os.Getenv("PEERS"), ",") {
			members.Servers = append(members.Servers,
				raft.Server{ID: raft.ServerID(peer), Address: raft.ServerAddress(address(peer).String())})
		}
		if err := raft.BootstrapCluster(config, entries, store, snapshots, transport, members); err != nil {
			log.Fatal(err)
		}
	}
	return must(raft.NewRaft(config, state, entries, store, snapshots, transport))
}

func address(host string) *net.TCPAddr { return must(net.ResolveTCPAddr("tcp4", host+raftPort)) }

// Only the leader can do these requests, so a follower redirects them.
func handleOnLeader(node *raft.Raft, path string, handle func(*http.Request) ([]byte, error)) {
	http.HandleFunc(path, func(reply http.ResponseWriter, request *http.Request) {
		body, err := handle(request)
		leader, _, _ := net.SplitHostPort(string(node.Leader()))
		switch {
		case err == nil:
			reply.Write(body)
		case err == raft.ErrNotLeader && leader != "":
			http.Redirect(reply, request, "http://"+leader+httpPort+request.RequestURI, http.StatusTemporaryRedirect)
		default:
			http.Error(reply, err.Error(), http.StatusServiceUnavailable)
		}
	})
}

func main() {
	flag.Parse()
	host := os.Getenv("HOST")
	state := &set{elements: []string{}}
	node := start(host, state)
	if flag.Arg(0) == "prepare" {
		return
	}
	handleOnLeader(node, "/add", func(request *http.Request) ([]byte, error) {
		element, err := io.ReadAll(request.Body)
		if err != nil {
			return nil, err
		}
		return nil, node.Apply(element, timeout).Error()
	})
	handleOnLeader(node, "/set", func(*http.Request) ([]byte, error) {
		err := node.Barrier(timeout).Error()
		return state.encode(), err
	})
	handleOnLeader(node, "/transfer", func(request *http.Request) ([]byte, error) {
		to := request.FormValue("to")
		if node.State() != raft.Leader {
			return nil, raft.ErrNotLeader
		} else if to == host {
			return nil, nil
		}
		return nil, node.LeadershipTransferToServer(raft.ServerID(to), raft.ServerAddress(address(to).String())).Error()
	})
	http.HandleFunc("/copy", func(reply http.ResponseWriter, _ *http.Request) { reply.Write(state.encode()) })
	log.Fatal(http.ListenAndServe(httpPort, nil))
}

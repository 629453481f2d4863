// Load for bench/report, through etcd's Go client. Prints one JSON object, and exits with 1 on a wrong result.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	keysPerClient = 16
	warmUp        = 300 * time.Millisecond
)

var value = strings.Repeat("v", 256)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func milliseconds(duration time.Duration) float64 { return duration.Seconds() * 1000 }

// A key belongs to one client, which therefore knows its revision.
type key struct {
	name     string
	revision int64
}

type operation func(context.Context, clientv3.KV, *key)

func put(ctx context.Context, kv clientv3.KV, k *key) {
	response, err := kv.Put(ctx, k.name, value)
	check(err)
	k.revision = response.Header.Revision
}

func get(ctx context.Context, kv clientv3.KV, k *key) {
	response, err := kv.Get(ctx, k.name)
	check(err)
	if len(response.Kvs) != 1 || response.Kvs[0].ModRevision != k.revision {
		log.Fatalf("%s: expected revision %d, read %v", k.name, k.revision, response.Kvs)
	}
}

func compareAndSwap(ctx context.Context, kv clientv3.KV, k *key) {
	response, err := kv.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(k.name), "=", k.revision)).
		Then(clientv3.OpPut(k.name, value)).Else(clientv3.OpGet(k.name)).Commit()
	check(err)
	if !response.Succeeded {
		log.Fatalf("%s is no longer at revision %d", k.name, k.revision)
	}
	k.revision = response.Header.Revision
}

func inParallel(count int, work func(int)) {
	var group sync.WaitGroup
	group.Add(count)
	for i := 0; i < count; i++ {
		go func(i int) {
			defer group.Done()
			work(i)
		}(i)
	}
	group.Wait()
}

func throughput(kv clientv3.KV, run operation, clients int, length time.Duration) map[string]float64 {
	ctx := context.Background()
	keys := make([][keysPerClient]key, clients)
	inParallel(clients, func(client int) {
		for i := range keys[client] {
			keys[client][i].name = fmt.Sprintf("/bench/%d/%d", client, i)
			put(ctx, kv, &keys[client][i])
		}
	})
	result := closedLoop(clients, warmUp, length, func(client int) {
		run(ctx, kv, &keys[client][rand.Intn(keysPerClient)])
	})
	result["requests"] += float64(clients * keysPerClient)
	return result
}

// closedLoop repeats each client's step. Its "requests" include the warm-up.
func closedLoop(clients int, warmUp, length time.Duration, step func(int)) map[string]float64 {
	var requests, measured int64
	start := time.Now().Add(warmUp)
	inParallel(clients, func(client int) {
		for time.Since(start) < length {
			step(client)
			atomic.AddInt64(&requests, 1)
			if time.Now().After(start) {
				atomic.AddInt64(&measured, 1)
			}
		}
	})
	perSecond := float64(measured) / time.Since(start).Seconds()
	return map[string]float64{"requests": float64(requests), "per_second": perSecond}
}

// The loop is open, so a put that is lost with the leader does not add a client timeout to the pause.
func pause(kv clientv3.KV, leader int) map[string]float64 {
	const putsOnEachSide = 100
	acknowledged := make(chan time.Time, 1<<16)
	go func() {
		for range time.Tick(2 * time.Millisecond) {
			go func() {
				sent := time.Now()
				if _, err := kv.Put(context.Background(), "/bench/pause", value); err == nil {
					acknowledged <- sent
				}
			}()
		}
	}()
	for i := 0; i < putsOnEachSide; i++ {
		<-acknowledged
	}
	last := time.Now()
	check(syscall.Kill(leader, syscall.SIGKILL))
	killed := time.Now()
	var longest time.Duration
	for count := 0; count < putsOnEachSide; last = time.Now() {
		if (<-acknowledged).After(killed) {
			count++
		}
		if gap := time.Since(last); gap > longest {
			longest = gap
		}
	}
	return map[string]float64{"pause_ms": milliseconds(longest)}
}

const storedPrefix = "/stored/"

// fill writes the keys that list reads, with 32-byte values.
func fill(kv clientv3.KV, keys int) map[string]float64 {
	const writers, batch = 8, 100
	start := time.Now()
	inParallel(writers, func(writer int) {
		for first := writer * batch; first < keys; first += writers * batch {
			var puts []clientv3.Op
			for i := first; i < first+batch && i < keys; i++ {
				puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%08d", storedPrefix, i), value[:32]))
			}
			_, err := kv.Txn(context.Background()).Then(puts...).Commit()
			check(err)
		}
	})
	return map[string]float64{"seconds": time.Since(start).Seconds()}
}

// overwrite makes so many puts of 8-byte values on 100 keys. It compacts all but the last 100,000.
func overwrite(kv clientv3.KV, puts int) map[string]float64 {
	const writers, keys, kept = 256, 100, 100000
	start, done := time.Now(), int64(0)
	inParallel(writers, func(int) {
		for n := atomic.AddInt64(&done, 1); n <= int64(puts); n = atomic.AddInt64(&done, 1) {
			put, err := kv.Put(context.Background(), fmt.Sprintf("/key/%03d", n%keys), value[:8])
			check(err)
			if n%kept == 0 && n > kept {
				_, err = kv.Compact(context.Background(), put.Header.Revision-kept)
				check(err)
			}
			if n%500000 == 0 {
				log.Printf("%d puts", n)
			}
		}
	})
	return map[string]float64{"seconds": time.Since(start).Seconds()}
}

// list reads the keys of fill from one revision, in pages of 10,000.
func list(kv clientv3.KV, keys int) map[string]float64 {
	start, end := time.Now(), clientv3.WithRange(clientv3.GetPrefixRangeEnd(storedPrefix))
	count := 0
	for from, revision, more := storedPrefix, int64(0), true; more; {
		page, err := kv.Get(context.Background(), from, end, clientv3.WithLimit(10000), clientv3.WithRev(revision))
		check(err)
		if revision == 0 {
			revision = page.Header.Revision
		}
		count += len(page.Kvs)
		if more = page.More; more {
			from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
		}
	}
	if count != keys {
		log.Fatalf("listed %d keys instead of %d", count, keys)
	}
	return map[string]float64{"seconds": time.Since(start).Seconds()}
}

func connect(endpoints []string) *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
	check(err)
	return client
}

func main() {
	addresses := flag.String("endpoints", "", "comma-separated HOST:PORT")
	workload := flag.String("workload", "", "put, range, cas, pause, fill, list, overwrite, apart, one or renew")
	keys := flag.Int("keys", 100000, "number of keys for fill and list, or of puts for overwrite")
	leases := flag.Int("leases", 10000, "number of leases for renew; at least one per client")
	clients := flag.Int("clients", 64, "requests in flight")
	length := flag.Duration("length", 2*time.Second, "length of the measurement")
	leader := flag.Int("kill", 0, "process ID of the leader, which the pause workload kills")
	flag.Parse()
	run, isPerKey := map[string]operation{"put": put, "range": get, "cas": compareAndSwap}[*workload]
	overAllKeys, isBulk := map[string]func(clientv3.KV, int) map[string]float64{
		"fill": fill, "list": list, "overwrite": overwrite}[*workload]
	isLocks := *workload == "apart" || *workload == "one" || *workload == "renew" && *leases >= *clients
	isPause := *workload == "pause" && *leader > 1
	if *addresses == "" || *clients < 1 || *length <= 0 || !(isPerKey || isBulk || isLocks || isPause) {
		flag.Usage()
		os.Exit(2)
	}
	timeout := *length + 30*time.Second
	if isBulk || isLocks {
		timeout += 30 * time.Minute
	}
	time.AfterFunc(timeout, func() { log.Fatal("the cluster does not respond") })
	endpoints, output := strings.Split(*addresses, ","), json.NewEncoder(os.Stdout)
	switch {
	case isPerKey:
		check(output.Encode(throughput(connect(endpoints), run, *clients, *length)))
	case isBulk:
		check(output.Encode(overAllKeys(connect(endpoints), *keys)))
	case isLocks:
		check(output.Encode(locks(endpoints, *workload, *clients, *leases, *length)))
	default:
		check(output.Encode(pause(connect(endpoints), *leader)))
	}
}

// What pawl-load --locks does to pawl, done to etcd.

package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

const (
	leaseSeconds = 600
	connections  = 8
)

// locks runs a workload: apart (a lock per client), one (the same lock for all) or renew.
func locks(endpoints []string, workload string, clients, leases int, length time.Duration) map[string]float64 {
	var shared [connections]*clientv3.Client
	for i := range shared {
		shared[i] = connect(endpoints)
	}
	steps := make([]func(), clients)
	inParallel(clients, func(i int) {
		switch client := shared[i%connections]; workload {
		case "apart":
			steps[i] = lockAndUnlock(client, fmt.Sprintf("lock-%d", i))
		case "one":
			steps[i] = lockAndUnlock(client, "lock")
		default:
			steps[i] = renew(client, (leases-i+clients-1)/clients)
		}
	})
	return closedLoop(clients, 0, length, func(client int) { steps[client]() })
}

func lockAndUnlock(client *clientv3.Client, name string) func() {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(leaseSeconds))
	check(err)
	mutex := concurrency.NewMutex(session, name)
	return func() {
		check(mutex.Lock(context.Background()))
		check(mutex.Unlock(context.Background()))
	}
}

// renew grants leases, and renews them in turn over one stream: like KeepAlive, but without its pauses.
func renew(client *clientv3.Client, count int) func() {
	leases := make([]int64, count)
	for i := range leases {
		granted, err := client.Grant(context.Background(), leaseSeconds)
		check(err)
		leases[i] = int64(granted.ID)
	}
	stream, err := pb.NewLeaseClient(client.ActiveConnection()).LeaseKeepAlive(context.Background())
	check(err)
	next := 0
	return func() {
		check(stream.Send(&pb.LeaseKeepAliveRequest{ID: leases[next%count]}))
		next++
		response, err := stream.Recv()
		check(err)
		if response.TTL <= 0 {
			log.Fatalf("lease %x expired", response.ID)
		}
	}
}

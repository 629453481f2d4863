// The calls of bench/client_calls through etcd's Go client. It speaks the protocol of tests/clients/README.md.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"strconv"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

type object = map[string]any

type request struct {
	ID, Repeat, Count                                int
	Op, Name, Key, Value, Expected, From, To, Prefix string
	After                                            int64 `json:",string"`
	Endpoints                                        []string
	Steps                                            []struct {
		Key   string
		Value *string
	}
}

var (
	client  *clientv3.Client
	session *concurrency.Session
)

func must[T any](result T, err error) T {
	check(err)
	return result
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func (r *request) perform(ctx context.Context) object {
	switch r.Op {
	case "connect":
		client = must(clientv3.New(clientv3.Config{Endpoints: r.Endpoints}))
		session = must(concurrency.NewSession(client))
	case "get":
		return object{"value": string(must(client.Get(ctx, r.Key)).Kvs[0].Value)}
	case "set":
		return object{"revision": must(client.Put(ctx, r.Key, r.Value)).Header.Revision}
	case "next":
		return object{"value": must(client.Put(ctx, r.Name, "")).Header.Revision}
	case "swap":
		swap := client.Txn(ctx).If(clientv3.Compare(clientv3.Value(r.Key), "=", r.Expected))
		return object{"swapped": must(swap.Then(clientv3.OpPut(r.Key, r.Value)).Else(clientv3.OpGet(r.Key)).Commit()).Succeeded}
	case "scope":
		mutex := concurrency.NewMutex(session, r.Name)
		check(mutex.Lock(ctx))
		check(mutex.Unlock(ctx))
	case "transfer":
		transact(func(tx concurrency.STM) {
			tx.Put(r.From, strconv.Itoa(must(strconv.Atoi(tx.Get(r.From)))-1))
			tx.Put(r.To, strconv.Itoa(must(strconv.Atoi(tx.Get(r.To)))+1))
		})
	case "steps":
		return r.runSteps()
	case "scan":
		var items [][]string
		for _, entry := range must(client.Get(ctx, r.Prefix, clientv3.WithPrefix())).Kvs {
			items = append(items, []string{string(entry.Key), string(entry.Value)})
		}
		return object{"items": items}
	case "watch":
		return r.watch(ctx)
	default:
		log.Fatalf("unknown op %q", r.Op)
	}
	return object{}
}

// transact compares only the keys that were read. The default would also compare those written, and exceed etcd's limit.
func transact(body func(concurrency.STM)) {
	must(concurrency.NewSTM(client, func(tx concurrency.STM) error {
		body(tx)
		return nil
	}, concurrency.WithIsolation(concurrency.Serializable)))
}

func (r *request) runSteps() object {
	var values []string
	transact(func(tx concurrency.STM) {
		values = nil
		for _, step := range r.Steps {
			if step.Value == nil {
				values = append(values, tx.Get(step.Key))
			} else {
				tx.Put(step.Key, *step.Value)
			}
		}
	})
	return object{"values": values}
}

func (r *request) watch(ctx context.Context) object {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	seen := 0
	for response := range client.Watch(ctx, r.Prefix, clientv3.WithPrefix(), clientv3.WithRev(r.After+1)) {
		for _, event := range response.Events {
			if seen++; seen == r.Count {
				return object{"value": string(event.Kv.Key)}
			}
		}
	}
	return object{}
}

func main() {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for input.More() {
		var r request
		check(input.Decode(&r))
		result := r.perform(context.Background())
		for left := r.Repeat; left > 1; left-- {
			result = r.perform(context.Background())
		}
		check(output.Encode(object{"id": r.ID, "ok": result}))
	}
}

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sort"
	"strconv"
	"time"

	"pawl"
)

func (r *request) perform(ctx context.Context, c *pawl.Client) (object, error) {
	options := []pawl.WriteOption{pawl.WithIdempotencyKey(r.IdempotencyKey)}
	if r.Guard != "" {
		options = append(options, pawl.WithGuard(load[*pawl.Lock](&locks, r.Guard).Guard()))
	}
	get, set := pawl.GetOp{Key: r.Key}, pawl.SetOp{Key: r.Key, Value: []byte(r.Value), TTL: r.TTL.duration()}
	if r.Session != "" {
		set.Session = load[*pawl.Lock](&locks, r.Session).Guard()
	}
	switch r.Op {
	case "connect":
		return object{}, r.connect()
	case "close":
		return object{}, c.Close()
	case "cancel":
		if cancel := load[context.CancelFunc](&cancels, r.Target); cancel != nil {
			cancel()
		}
		return object{}, nil
	case "create":
		_, err := c.CreateSequence(ctx,
			pawl.CreateSequenceOp{Name: r.Name, Initial: r.Initial, Increment: r.Increment, Max: r.Max})
		return object{}, err
	case "next":
		return value(c.Next(ctx, pawl.NextOp{Name: r.Name}, options...))
	case "reserve":
		block, err := c.Reserve(ctx, pawl.ReserveOp{Name: r.Name, Count: r.Count}, options...)
		return object{"first": text(block.First), "last": text(block.Last)}, err
	case "current":
		sequence, err := c.GetSequence(ctx, pawl.GetSequenceOp{Name: r.Name})
		return value(sequence.Current, err)
	case "allocate", "drain":
		return r.allocate(ctx, c)
	case "get":
		result, err := c.Get(ctx, get)
		if result.Entry == nil {
			return object{"value": nil, "revision": "0"}, err
		}
		return object{"value": text(result), "revision": text(result.Entry.Revision)}, err
	case "set":
		result, err := c.Set(ctx, set, options...)
		return object{"revision": text(result.Revision)}, err
	case "delete":
		_, err := c.Delete(ctx, pawl.DeleteOp{Key: r.Key}, options...)
		return object{}, err
	case "increment":
		return value(c.Increment(ctx, pawl.IncrementOp{Key: r.Key, Delta: r.Delta}, options...))
	case "append":
		appended, err := c.AppendStream(ctx, pawl.AppendStreamOp{Stream: r.Name, Values: [][]byte{[]byte(r.Value)}}, options...)
		return value(int64(appended.Offset), err)
	case "scan":
		items, scan := [][]string{}, c.Scan(ctx, pawl.ScanOp{Prefix: r.Prefix, PageSize: r.Page})
		for scan.Next() {
			items = append(items, []string{scan.Value().Key, string(scan.Value().Value)})
		}
		return object{"items": items}, scan.Err()
	case "swap":
		result, err := c.Txn(ctx, pawl.TxnOp{
			If:   []pawl.Condition{pawl.IfKey{Key: r.Key}.Value(pawl.Equal, []byte(r.Expected))},
			Then: []pawl.Step{set},
			Else: []pawl.Step{get},
		}, options...)
		return object{"swapped": !result.TookElse}, err
	case "transfer":
		return r.transfer(ctx, c, options)
	case "steps":
		var values []any
		err := c.RunTx(ctx, func(ctx context.Context, tx *pawl.Tx) (err error) {
			values, err = r.runSteps(ctx, tx)
			return err
		}, options...)
		return object{"values": text(values)}, err
	case "script":
		script := pawl.ScriptOp{Source: r.Source, Keys: r.Keys, Args: r.Args, Space: r.Space, Ephemeral: r.Ephemeral}
		return value(c.RunScript(ctx, script, options...))
	case "lock":
		return r.lock(ctx, c)
	case "unlock":
		err := load[*pawl.Lock](&locks, r.Handle).Unlock(ctx)
		if errors.Is(err, pawl.ErrLockLost) {
			return object{"lost": true}, nil
		}
		return object{"lost": false}, err
	case "lead":
		return object{}, r.lead(ctx, c)
	case "scope":
		return object{}, r.scope(ctx, c)
	case "mirror":
		return object{}, r.mirror(ctx, c)
	case "ignore_error":
		return object{}, c.RunTx(ctx, func(ctx context.Context, tx *pawl.Tx) error {
			_, err := tx.Set(ctx, pawl.SetOp{Key: r.Key, Value: []byte("1")})
			if step := (pawl.IncrementOp{Key: r.Text, Delta: 1}); r.Action == "read" {
				_, _ = tx.Get(ctx, pawl.GetOp{Key: r.Text})
			} else if r.Batch {
				_, _ = tx.ExecuteBatch(ctx, step)
			} else {
				_, _ = tx.Increment(ctx, step)
			}
			return err
		})
	case "proclaim":
		return object{}, load[*pawl.Lock](&locks, r.Handle).Proclaim(ctx, r.Owner)
	case "watch":
		return r.watch(ctx, c)
	case "observe":
		return object{}, r.observe(ctx, c)
	}
	return nil, fmt.Errorf("unknown op %q", r.Op)
}

func value(result any, err error) (object, error) { return object{"value": text(result)}, err }

func text(value any) any {
	switch value := value.(type) {
	case nil:
		return nil
	case pawl.GetResult:
		if value.Entry == nil {
			return nil
		}
		return string(value.Entry.Value)
	case []any:
		texts := []any{}
		for _, item := range value {
			texts = append(texts, text(item))
		}
		return texts
	}
	return fmt.Sprint(value)
}

func (r *request) connect() error {
	client, err := pawl.New(pawl.Config{
		Endpoints: r.Endpoints, OrderedEndpoints: r.Ordered, AttemptTimeout: r.AttemptTimeout.duration(),
		CAFile: r.CA, CertFile: r.Cert, KeyFile: r.CertKey, Proxy: r.Proxy,
		User: r.User, Password: r.Password, PasswordFile: r.PasswordFile, Token: r.Token, TokenFile: r.TokenFile,
		Insecure: r.Insecure, Logger: logger{}, Timeout: 2 * time.Minute,
		OnStateChange: func(state pawl.State) {
			r.send("event", object{"connected": state.Connected, "endpoint": state.Endpoint})
		},
	})
	clients.Store(r.Client, client)
	return err
}

func (r *request) allocate(ctx context.Context, c *pawl.Client) (_ object, err error) {
	shared, _ := allocators.LoadOrStore([2]string{r.Client, r.Name},
		c.NewAllocator(pawl.ReserveOp{Name: r.Name, Count: r.Block}))
	var ids []any
	var id int64
	for i := int64(0); i < r.Count && err == nil; i++ {
		if id, err = shared.(*pawl.Allocator).Next(ctx); r.Op == "allocate" {
			ids = append(ids, id)
		}
	}
	if r.Op == "drain" {
		return value(id, err)
	}
	return object{"values": text(ids)}, err
}

func (r *request) transfer(ctx context.Context, c *pawl.Client, options []pawl.WriteOption) (object, error) {
	runs, keys := 0, [2]string{r.From, r.To}
	var numbers [2]int
	err := c.RunTx(ctx, func(ctx context.Context, tx *pawl.Tx) error {
		runs, numbers = runs+1, [2]int{}
		for i, key := range keys {
			result, err := tx.Get(ctx, pawl.GetOp{Key: key})
			if result.Entry != nil {
				numbers[i], err = strconv.Atoi(string(result.Entry.Value))
			}
			if err != nil {
				return err
			}
		}
		time.Sleep(r.Pause.duration())
		numbers = [2]int{numbers[0] - 1, numbers[1] + 1}
		for i, key := range keys {
			if _, err := tx.Set(ctx, pawl.SetOp{Key: key, Value: []byte(strconv.Itoa(numbers[i]))}); err != nil {
				return err
			}
		}
		return nil
	}, options...)
	return object{"value": text(numbers[1]), "runs": text(runs)}, err
}

func (r *request) runSteps(ctx context.Context, tx *pawl.Tx) (values []any, err error) {
	var batch []pawl.Step
	for _, step := range r.Steps {
		switch {
		case r.Batch && step.Value == nil:
			batch = append(batch, pawl.GetOp{Key: step.Key})
		case r.Batch:
			batch = append(batch, pawl.SetOp{Key: step.Key, Value: []byte(*step.Value)})
		case step.Value == nil:
			var result pawl.GetResult
			result, err = tx.Get(ctx, pawl.GetOp{Key: step.Key})
			values = append(values, result)
		default:
			_, err = tx.Set(ctx, pawl.SetOp{Key: step.Key, Value: []byte(*step.Value)})
		}
		if err != nil {
			return nil, err
		}
	}
	if !r.Batch {
		return values, nil
	}
	results, err := tx.ExecuteBatch(ctx, batch...)
	for _, result := range results {
		if result.Get != nil {
			values = append(values, *result.Get)
		}
	}
	return values, err
}

func (r *request) lock(ctx context.Context, c *pawl.Client) (object, error) {
	acquire := c.TryLock
	if r.Wait > 0 {
		waiting, cancel := context.WithTimeout(ctx, r.Wait.duration())
		defer cancel()
		ctx, acquire = waiting, c.Lock
	}
	lock, err := acquire(ctx, pawl.LockOp{Name: r.Name, Lease: r.Lease.duration(), Owner: r.Owner, InMemory: r.InMemory})
	if err != nil {
		return nil, err
	}
	locks.Store(r.Handle, lock)
	go func() {
		<-lock.Context().Done()
		if errors.Is(lock.Err(), pawl.ErrLockLost) {
			r.send("event", object{"lost": true})
		}
	}()
	return object{"token": text(lock.Token())}, nil
}

func (r *request) lead(ctx context.Context, c *pawl.Client) error {
	op := pawl.LockOp{Name: r.Name, Lease: r.Lease.duration()}
	return c.Lead(ctx, op, func(ctx context.Context, lock *pawl.Lock) error {
		r.send("event", object{"leading": text(lock.Token())})
		defer r.send("event", object{"stopped": text(lock.Token())})
		for ; r.Until != ""; time.Sleep(100 * time.Millisecond) {
			if exists, err := c.Exists(ctx, pawl.ExistsOp{Key: r.Until}); exists || err != nil {
				return err
			}
		}
		<-ctx.Done()
		return ctx.Err()
	})
}

func (r *request) scope(ctx context.Context, c *pawl.Client) error {
	op := pawl.LockOp{Name: r.Name, Lease: r.Lease.duration(), Session: load[*pawl.Lock](&locks, r.Under)}
	work := func(ctx context.Context, lock *pawl.Lock) error {
		r.send("event", object{"entered": text(lock.Token())})
		if r.Action == "close" {
			_ = c.Close()
		}
		for isTold := false; ; time.Sleep(20 * time.Millisecond) {
			if _, err := os.Stat(r.UntilFile); err == nil {
				return nil
			}
			if r.Action != "blind" && ctx.Err() != nil && !isTold {
				isTold = true
				r.send("event", object{"stopping": true})
			}
		}
	}
	if r.Kind == "lead" {
		return c.Lead(ctx, op, work)
	}
	lock, err := c.Lock(ctx, op)
	if err != nil {
		return err
	}
	return lock.Run(ctx, work)
}

func (r *request) mirror(ctx context.Context, c *pawl.Client) error {
	mirror, err := c.Mirror(ctx, pawl.MirrorOp{Space: r.Space, Prefix: r.Prefix})
	if err != nil {
		return err
	}
	defer mirror.Close()
	show := func(entries map[string]pawl.Entry) {
		items := [][]string{}
		for key, entry := range entries {
			items = append(items, []string{key, string(entry.Value)})
		}
		sort.Slice(items, func(i, j int) bool { return items[i][0] < items[j][0] })
		r.send("event", object{"items": items})
	}
	if !r.Changes {
		snapshots := mirror.Snapshots(ctx)
		for snapshots.Next() {
			show(snapshots.Value())
		}
		return snapshots.Err()
	}
	entries, changes := map[string]pawl.Entry{}, mirror.Changes(ctx)
	for changes.Next() {
		for key, entry := range changes.Value() {
			if delete(entries, key); entry != nil {
				entries[key] = *entry
			}
		}
		show(entries)
	}
	return changes.Err()
}

func (r *request) watch(ctx context.Context, c *pawl.Client) (object, error) {
	watcher, err := c.Watch(ctx, pawl.WatchOp{Key: r.Key, Prefix: r.Prefix, FromRevision: r.After + 1, Ephemeral: r.Ephemeral})
	if err != nil {
		return nil, err
	}
	defer watcher.Close()
	for seen := int64(1); watcher.Next(); seen++ {
		entry := watcher.Value().Entry
		if seen == r.Count {
			return value(entry.Key, nil)
		} else if seen < r.Count {
			continue
		}
		event := object{"key": entry.Key, "value": string(entry.Value), "revision": text(entry.Revision)}
		if watcher.Value().Deleted {
			event["value"] = nil
		} else if watcher.Value().Lost {
			event = object{"lost": true}
		}
		r.send("event", event)
	}
	return object{}, watcher.Err()
}

func (r *request) observe(ctx context.Context, c *pawl.Client) error {
	leaders := c.Observe(ctx, r.Name)
	for leaders.Next() {
		if leader := leaders.Value(); leader != nil {
			r.send("event", object{"owner": leader.Owner, "token": text(leader.Token)})
		} else {
			r.send("event", object{"owner": nil, "token": nil})
		}
	}
	return leaders.Err()
}

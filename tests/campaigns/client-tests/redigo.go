// redigo; its cluster mode is mna/redisc, its sentinel mode FZambia/sentinel. All is set up as their documentation shows it.
package main

import (
	"errors"
	"time"

	"github.com/FZambia/sentinel"
	"github.com/gomodule/redigo/redis"
	"github.com/mna/redisc"
)

func dial(address string) (redis.Conn, error) { return redis.Dial("tcp", address) }

// pool returns what gives the application a connection for each call.
func pool(mode string, addresses []string) (get func() redis.Conn, err error) {
	switch mode {
	case "plain":
		pool := &redis.Pool{MaxIdle: 3, Dial: func() (redis.Conn, error) { return dial(addresses[0]) }}
		return pool.Get, nil
	case "cluster":
		cluster := &redisc.Cluster{
			StartupNodes: addresses,
			CreatePool: func(address string, options ...redis.DialOption) (*redis.Pool, error) {
				return &redis.Pool{MaxIdle: 3, Dial: func() (redis.Conn, error) {
					return redis.Dial("tcp", address, options...)
				}}, nil
			},
		}
		return cluster.Get, cluster.Refresh()
	}
	sentinels := &sentinel.Sentinel{Addrs: addresses, MasterName: "pawl", Dial: func(address string) (redis.Conn, error) {
		const timeout = 500 * time.Millisecond
		return redis.DialTimeout("tcp", address, timeout, timeout, timeout)
	}}
	pool := &redis.Pool{
		MaxIdle: 3,
		Dial: func() (redis.Conn, error) {
			address, err := sentinels.MasterAddr()
			if err != nil {
				return nil, err
			}
			return dial(address)
		},
		TestOnBorrow: func(connection redis.Conn, _ time.Time) error {
			if !sentinel.TestRole(connection, "master") {
				return errors.New("it does not lead any more")
			}
			return nil
		},
	}
	return pool.Get, nil
}

func connect(mode, sequence string, addresses []string) (asks, error) {
	get, err := pool(mode, addresses)
	with := func(ask func(redis.Conn) ([]int64, error)) func() ([]int64, error) {
		return func() ([]int64, error) {
			connection := get()
			defer connection.Close()
			return ask(connection)
		}
	}
	return asks{
		incr: with(func(connection redis.Conn) ([]int64, error) {
			number, err := redis.Int64(connection.Do("INCR", sequence))
			return []int64{number}, err
		}),
		pipeline: with(func(connection redis.Conn) ([]int64, error) {
			connection.Send("INCR", sequence)
			connection.Send("INCR", sequence)
			// An empty command sends what was queued, and answers with all replies.
			return redis.Int64s(connection.Do(""))
		}),
		multi: with(func(connection redis.Conn) ([]int64, error) {
			// MULTI has no name by which the connection of a cluster could find its node.
			if bound, ok := connection.(*redisc.Conn); ok {
				if err := bound.Bind(sequence); err != nil {
					return nil, err
				}
			}
			connection.Send("MULTI")
			connection.Send("INCR", sequence)
			connection.Send("INCR", sequence)
			return redis.Int64s(connection.Do("EXEC"))
		}),
	}, err
}

// go-redis, with all as it comes.
package main

import redis "gopkg.in/redis.v5"

// Of its three kinds of clients.
type client interface {
	redis.Cmdable
	TxPipelined(func(*redis.Pipeline) error) ([]redis.Cmder, error)
}

func open(mode string, addresses []string) client {
	switch mode {
	case "plain":
		return redis.NewClient(&redis.Options{Addr: addresses[0]})
	case "cluster":
		return redis.NewClusterClient(&redis.ClusterOptions{Addrs: addresses})
	}
	return redis.NewFailoverClient(&redis.FailoverOptions{MasterName: "pawl", SentinelAddrs: addresses})
}

func connect(mode, sequence string, addresses []string) (asks, error) {
	client := open(mode, addresses)
	takeTwo := func(pipelined func(func(*redis.Pipeline) error) ([]redis.Cmder, error)) ([]int64, error) {
		var first, second *redis.IntCmd
		_, err := pipelined(func(pipeline *redis.Pipeline) error {
			first, second = pipeline.Incr(sequence), pipeline.Incr(sequence)
			return nil
		})
		return []int64{first.Val(), second.Val()}, err
	}
	return asks{
		incr: func() ([]int64, error) {
			number, err := client.Incr(sequence).Result()
			return []int64{number}, err
		},
		pipeline: func() ([]int64, error) { return takeTwo(client.Pipelined) },
		multi:    func() ([]int64, error) { return takeTwo(client.TxPipelined) },
	}, nil
}

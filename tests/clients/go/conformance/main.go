// The conformance driver turns the suite's requests into calls of the library. See tests/clients/README.md.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"time"

	"pawl"
)

type object = map[string]any

type milliseconds int64

func (m milliseconds) duration() time.Duration { return time.Duration(m) * time.Millisecond }

type request struct {
	ID, Target, Page, Repeat               int
	Count, Block                           int64
	Op, Client, Name, Key, Value           string
	Prefix, Expected, From, To, Source     string
	Handle, Guard, Session, Owner          string
	CA, Cert, User, Password, Token, Proxy string
	Endpoints, Keys, Args                  []string
	Ordered, Batch, Insecure, Changes      bool
	Steps                                  []step

	Initial, Increment, Delta int64        `json:",string"`
	Max                       *int64       `json:",string"`
	After                     uint64       `json:",string"`
	IdempotencyKey            string       `json:"idempotency_key"`
	CertKey                   string       `json:"cert_key"`
	TokenFile                 string       `json:"token_file"`
	PasswordFile              string       `json:"password_file"`
	Timeout                   milliseconds `json:"timeout_ms"`
	AttemptTimeout            milliseconds `json:"attempt_timeout_ms"`
	Lease                     milliseconds `json:"lease_ms"`
	Wait                      milliseconds `json:"wait_ms"`
	Pause                     milliseconds `json:"pause_ms"`
	InMemory                  bool         `json:"in_memory"`
	Ephemeral                 bool
	Space, Text, Until        string
	Kind, Action, Under       string
	UntilFile                 string       `json:"until_file"`
	TTL                       milliseconds `json:"ttl_ms"`
}

type step struct {
	Key   string
	Value *string
}

var (
	clients, allocators, locks, cancels sync.Map
	output                              sync.Mutex
)

func load[T any](values *sync.Map, key any) T {
	value, _ := values.Load(key)
	typed, _ := value.(T)
	return typed
}

type logger struct{}

func (logger) Info(message string, args ...any) { writeLog("info", message, args) }
func (logger) Warn(message string, args ...any) { writeLog("warning", message, args) }

func writeLog(level, message string, args []any) {
	write(object{"log": object{"level": level, "message": fmt.Sprint(message, args)}})
}

func (r *request) send(kind string, content object) { write(object{"id": r.ID, kind: content}) }

func write(line object) {
	output.Lock()
	defer output.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(line); err != nil {
		log.Fatal(err)
	}
}

func (r *request) respond(ctx context.Context) {
	if r.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.Timeout.duration())
		defer cancel()
	}
	var failure *pawl.Error
	client := load[*pawl.Client](&clients, r.Client)
	result, err := r.perform(ctx, client)
	for left := r.Repeat; left > 1 && err == nil; left-- {
		result, err = r.perform(ctx, client)
	}
	switch {
	case err == nil:
		r.send("ok", result)
	case errors.As(err, &failure):
		r.send("error", object{"code": failure.Code, "certainty": failure.Certainty,
			"idempotency_key": failure.IdempotencyKey, "message": err.Error()})
	default:
		r.send("error", object{"code": "DRIVER", "message": err.Error()})
	}
}

func main() {
	input := json.NewDecoder(os.Stdin)
	for {
		var r request
		if err := input.Decode(&r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		ctx, cancel := context.WithCancel(context.Background())
		cancels.Store(r.ID, cancel)
		go func() {
			defer cancel()
			defer cancels.Delete(r.ID)
			r.respond(ctx)
		}()
	}
}

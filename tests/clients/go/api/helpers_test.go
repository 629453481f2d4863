// Package api tests what the conformance suite does not reach. PAWL_REST is the address of a new, empty node.
package api

import (
	"context"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"reflect"
	"testing"
	"time"

	"pawl"
)

var (
	ctx  = context.Background()
	node = os.Getenv("PAWL_REST")
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func errorOf[T any](_ T, err error) error { return err }

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
}

func is(t *testing.T, err error, targets ...error) {
	t.Helper()
	for _, target := range targets {
		if !errors.Is(err, target) {
			t.Errorf("got %v, want %v", err, target)
		}
	}
}

func next[T any](t *testing.T, cursor *pawl.Cursor[T]) T {
	t.Helper()
	if !cursor.Next() {
		t.Fatalf("the cursor ended with %v", cursor.Err())
	}
	return cursor.Value()
}

func connect(t *testing.T) *pawl.Client { return connectTo(t, node) }

func connectTo(t *testing.T, endpoints ...string) *pawl.Client {
	client := must(pawl.New(pawl.Config{
		Endpoints: endpoints, OrderedEndpoints: true, Timeout: time.Minute, AttemptTimeout: time.Minute}))
	t.Cleanup(func() { client.Close() })
	return client
}

// intercept starts a server that can pass requests on to the node, and returns its URL.
func intercept(t *testing.T, handle func(w http.ResponseWriter, r *http.Request, node http.Handler)) string {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: node})
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handle(w, r, proxy) }))
	t.Cleanup(server.Close)
	return server.URL
}

func set(key, value string) pawl.SetOp { return pawl.SetOp{Key: key, Value: []byte(value)} }

func get(c *pawl.Client, key string) *pawl.Entry { return must(c.Get(ctx, pawl.GetOp{Key: key})).Entry }

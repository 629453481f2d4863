package pawl

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"

	"pawl/internal/wire"
)

// responseBytesMax is well above the largest response or event of a node.
const responseBytesMax = 256 << 20

type attemptResult struct {
	failure   *Error // Nil after a success.
	sent      bool   // The request may have reached the node.
	responded bool   // The result came from pawl.
}

// attempt sends one HTTP request, and tells the endpoints how the node behaved.
func (c *Client) attempt(
	ctx context.Context, t *target, call call, request wire.Request, timeout time.Duration,
) attemptResult {
	limit, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	var sent atomic.Bool
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { sent.Store(true) }}
	var err error
	if call.events != nil {
		err = call.events.open(limit, t, request, call.reply)
	} else {
		err = exchange(httptrace.WithClientTrace(limit, trace), t, request, call.reply)
	}
	if refusal, ok := err.(*Error); ok || err == nil {
		c.endpoints.responded(t)
		return attemptResult{failure: refusal, sent: true, responded: true}
	}
	if deadline, _ := limit.Deadline(); !time.Now().Before(deadline) {
		<-limit.Done() // The dialer can notice a deadline before the context does.
	}
	failure := connectionFailure(t, err, limit.Err() != nil)
	if ctx.Err() == nil {
		c.endpoints.failed(t, failure)
	} else if ctx.Err() == context.DeadlineExceeded && call.longPoll == 0 {
		// Otherwise calls with deadlines below the attempt timeout would never leave a silent node.
		c.endpoints.leave(t)
	}
	return attemptResult{failure: failure, sent: sent.Load()}
}

func connectionFailure(t *target, err error, timedOut bool) *Error {
	if timedOut {
		return newError(ErrTimedOut, "%s did not respond in time", t.url)
	}
	return newError(ErrUnreachable, "no response from the REST port at %s: %w", t.url, err)
}

func send(ctx context.Context, t *target, request wire.Request) (*http.Response, error) {
	message, err := http.NewRequestWithContext(ctx, request.Method, t.url+request.Path, bytes.NewReader(request.Body))
	if err != nil {
		return nil, err
	}
	message.URL.RawQuery = request.Query.Encode()
	message.Header.Set("Accept", "application/json")
	if t.authorization != "" {
		message.Header.Set("Authorization", t.authorization)
	}
	return t.transport.RoundTrip(message)
}

// exchange returns an *Error if pawl sent one. Any other error is a connection failure.
func exchange(ctx context.Context, t *target, request wire.Request, reply any) error {
	response, err := send(ctx, t, request)
	if err != nil {
		return err
	}
	return readResponse(response, reply)
}

func readResponse(response *http.Response, reply any) error {
	defer response.Body.Close()
	if !strings.HasPrefix(response.Header.Get("Content-Type"), "application/json") {
		return fmt.Errorf("HTTP status %d without JSON", response.StatusCode)
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, responseBytesMax))
	if err != nil {
		return err
	}
	if reply == nil {
		reply = &struct{}{}
	}
	if response.StatusCode == http.StatusOK {
		return wire.Unmarshal(body, reply)
	}
	// A missing key and a false condition are HTTP errors that contain an ordinary result.
	refusal := parseError(body, response.StatusCode)
	var nested struct{ Response wire.Message }
	if _, ok := refusal.(*Error); ok && wire.Unmarshal(body, &nested) == nil && nested.Response != nil {
		return wire.Decode(nested.Response, reply)
	}
	return refusal
}

func parseError(body []byte, status int) error {
	var refusal Error
	if wire.Unmarshal(body, &refusal) != nil || refusal.Code == "" || refusal.Certainty == "" {
		return fmt.Errorf("HTTP status %d with an error that is not pawl's", status)
	}
	return &refusal
}

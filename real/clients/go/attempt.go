package pawl

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"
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
	ctx context.Context, t *target, call call, request wireRequest, timeout time.Duration,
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
	return attemptResult{failure: failure, sent: sent.Load() && failure.Code != ErrUnsupported}
}

func connectionFailure(t *target, err error, timedOut bool) *Error {
	var other otherPort
	switch {
	case timedOut:
		return newError(ErrTimedOut, "%s did not respond in time", t.node)
	case errors.As(err, &other):
		return newError(ErrUnsupported, "wrong port: %s is %w; use the address of pawld's --rest", t.node, other)
	}
	return newError(ErrUnreachable, "no response from the REST port at %s: %w", t.node, err)
}

// networkError keeps the cause of a context, which net/http returns from Go 1.23 on, from passing as a response.
func networkError(err error) error { return fmt.Errorf("%w", err) }

func send(ctx context.Context, t *target, request wireRequest) (*http.Response, error) {
	message, err := http.NewRequestWithContext(ctx, request.Method, t.url+request.Path, bytes.NewReader(request.Body))
	if err != nil {
		return nil, err
	}
	message.URL.RawQuery = request.Query.Encode()
	message.Header.Set("Accept", "application/json")
	if t.authorization != "" {
		message.Header.Set("Authorization", t.authorization)
	}
	t.mark.addTo(message.Header)
	response, err := t.transport.RoundTrip(message)
	if err == nil {
		t.mark.observe(response.Header)
		return response, nil
	}
	return nil, otherPortOr(err.Error(), networkError(err))
}

// exchange returns an *Error if pawl sent one. Any other error is a connection failure.
func exchange(ctx context.Context, t *target, request wireRequest, reply any) error {
	response, err := send(ctx, t, request)
	if err != nil {
		return err
	}
	return readResponse(response, reply)
}

func readResponse(response *http.Response, reply any) error {
	defer response.Body.Close()
	if !strings.HasPrefix(response.Header.Get("Content-Type"), "application/json") {
		start, _ := io.ReadAll(io.LimitReader(response.Body, 64))
		return otherPortOr(string(start), fmt.Errorf("HTTP status %d without JSON", response.StatusCode))
	}
	var buffer bytes.Buffer
	if size := response.ContentLength; size > 0 && size <= responseBytesMax {
		buffer.Grow(int(size) + bytes.MinRead)
	}
	if _, err := buffer.ReadFrom(io.LimitReader(response.Body, responseBytesMax)); err != nil {
		return networkError(err)
	}
	body := buffer.Bytes()
	if reply == nil {
		reply = &struct{}{}
	}
	if response.StatusCode == http.StatusOK {
		return wireUnmarshal(body, reply)
	}
	// A missing key and a false condition are HTTP errors that contain an ordinary result.
	refusal := parseError(body, response.StatusCode)
	var nested struct{ Response wireRaw }
	if _, ok := refusal.(*Error); ok && wireUnmarshal(body, &nested) == nil && nested.Response != nil {
		return wireUnmarshal(nested.Response, reply)
	}
	return refusal
}

func parseError(body []byte, status int) error {
	var refusal Error
	if wireUnmarshal(body, &refusal) != nil || refusal.Code == "" || refusal.Certainty == "" {
		return otherPortOr(string(body), fmt.Errorf("HTTP status %d with an error that is not pawl's", status))
	}
	return &refusal
}

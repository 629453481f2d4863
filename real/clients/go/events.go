package pawl

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
)

// eventStream reads a node's server-sent events, each of which has one line of JSON. Errors are as for exchange.
type eventStream struct {
	ctx        context.Context // Outlasts the call that opens the stream.
	target     *target
	lines      *bufio.Scanner
	disconnect context.CancelFunc
}

// open sends the request and reads the first event, unless limit ends first.
func (s *eventStream) open(limit context.Context, t *target, request wireRequest, reply any) error {
	var connection context.Context
	connection, s.disconnect = context.WithCancel(s.ctx)
	s.target = t
	return s.within(limit, func() error {
		response, err := send(connection, t, request)
		if err != nil {
			return err
		}
		if response.StatusCode != http.StatusOK {
			if err := readResponse(response, nil); err != nil {
				return err
			}
			return errors.New("the response is not an event stream")
		}
		// Cancelling the request's context closes the body's connection.
		s.lines = bufio.NewScanner(response.Body)
		s.lines.Buffer(nil, responseBytesMax)
		return s.read(reply)
	})
}

// next reads another event, unless limit ends first.
func (s *eventStream) next(limit context.Context, reply any) error {
	return s.within(limit, func() error { return s.read(reply) })
}

// within disconnects if the step fails or outlasts limit.
func (s *eventStream) within(limit context.Context, step func() error) (err error) {
	done := make(chan error)
	go func() { done <- step() }()
	select {
	case err = <-done:
		if err != nil {
			s.disconnect()
		}
		return err
	case <-limit.Done():
		s.disconnect()
		<-done
		return limit.Err()
	}
}

func (s *eventStream) read(reply any) error {
	isError := false
	for s.lines.Scan() {
		switch name, value, _ := bytes.Cut(s.lines.Bytes(), []byte(": ")); string(name) {
		case "event":
			isError = string(value) == "error"
		case "data":
			if isError {
				return parseError(value, http.StatusOK)
			}
			return wireUnmarshal(value, reply)
		}
	}
	if err := s.lines.Err(); err != nil {
		return networkError(err)
	}
	return io.ErrUnexpectedEOF
}

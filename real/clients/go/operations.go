package pawl

import (
	"context"
	"strings"
)

// Operations has the methods that a [Client] and a [Tx] share.
type Operations struct{ executor executor }

type executor interface {
	execute(ctx context.Context, step Step, options []WriteOption, reply any) error
}

// Step is an operation that can also be part of a transaction, such as a [GetOp], [SetOp] or [NextOp].
type Step interface {
	// names returns its field in the protocol's Step message, and its route.
	names() (field, route string)
}

func run[Reply any](ctx context.Context, e executor, step Step, options []WriteOption) (reply Reply, err error) {
	err = e.execute(ctx, step, options, &reply)
	return reply, err
}

// request makes a call that cannot be a step.
func request[Reply any](
	ctx context.Context, c *Client, route string, message any, options []WriteOption,
) (reply Reply, err error) {
	err = c.callRoute(ctx, route, message, options, &reply)
	return reply, err
}

func (c *Client) callRoute(ctx context.Context, route string, message any, options []WriteOption, reply any) error {
	next := call{route: route, message: message, reply: reply}
	if !strings.HasPrefix(route, "GET ") {
		next.write = c.newWrite(options...)
	}
	return c.invoke(ctx, next)
}

func (c *Client) execute(ctx context.Context, step Step, options []WriteOption, reply any) error {
	// The route of a set has IfValue in its URL, whose length is limited.
	if set, ok := step.(SetOp); ok && len(set.IfValue) > keyBytesMax {
		result, err := request[struct{ Results []wireRaw }](ctx, c, txnRoute,
			wireMessage{"steps": encodeSteps([]Step{step})}, options)
		if err != nil {
			return err
		}
		return decodeOnlyResult(result.Results, reply)
	}
	_, route := step.names()
	return c.callRoute(ctx, route, step, options, reply)
}

func encodeSteps(steps []Step) []wireMessage {
	messages := make([]wireMessage, len(steps))
	for i, step := range steps {
		// The node refuses the empty message of a nil step.
		if step != nil {
			field, _ := step.names()
			messages[i] = wireMessage{field: step}
		}
	}
	return messages
}

// decodeOnlyResult returns a step's result as if the step had been a call.
func decodeOnlyResult(results []wireRaw, reply any) error {
	var failed struct{ Error *Error }
	if len(results) == 1 && wireUnmarshal(results[0], &failed) == nil {
		if failed.Error != nil {
			return failed.Error
		}
		isDecoded := false
		err := wireFields(results[0], func(value wireRaw) {
			isDecoded = isDecoded || wireUnmarshal(value, reply) == nil
		})
		if err == nil && isDecoded {
			return nil
		}
	}
	return errMalformedResult()
}

func errMalformedResult() *Error {
	return &Error{Code: ErrUnreachable, Certainty: MayHaveHappened, Detail: "the response has no valid result"}
}

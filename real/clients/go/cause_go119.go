//go:build !go1.20

package pawl

import "context"

// withCancelCause drops the cause, because contexts have none before Go 1.20.
func withCancelCause(parent context.Context) (context.Context, func(cause error)) {
	ctx, cancel := context.WithCancel(parent)
	return ctx, func(error) { cancel() }
}

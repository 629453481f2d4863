package pawl

import (
	"context"
	"hash/maphash"
	"time"
)

// backoff retries quickly for a second, in which most elections end, and then slows down.
type backoff struct {
	pauses int
	began  time.Time
}

func (b *backoff) next() time.Duration {
	if b.pauses++; b.pauses == 1 {
		b.began = time.Now()
	}
	limit := clamp(time.Duration(b.pauses)*3*time.Millisecond, 0, 25*time.Millisecond)
	if age := time.Since(b.began); age >= time.Second {
		limit = clamp(age/4, 0, 2*time.Second)
	}
	return limit - randomBelow(limit/2)
}

// randomBelow avoids math/rand, which before Go 1.20 gives every process the same numbers.
func randomBelow[T int | time.Duration](limit T) T {
	return T(new(maphash.Hash).Sum64() % uint64(limit))
}

// clamp returns high if the bounds contradict each other.
func clamp(value, low, high time.Duration) time.Duration {
	if value < low {
		value = low
	}
	if value > high {
		return high
	}
	return value
}

// sleep returns false if ctx has ended.
func sleep(ctx context.Context, duration time.Duration) bool {
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

func isClosed(channel <-chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}

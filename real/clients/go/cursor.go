package pawl

// Cursor iterates over results, and requests more as it needs them:
//
//	for cursor.Next() {
//		use(cursor.Value())
//	}
//	return cursor.Err()
//
// The default timeout applies to each page. Use a cursor from one goroutine at a time.
type Cursor[T any] struct {
	fetch      func() (page []T, more bool, err error)
	page       []T
	value      T
	isLastPage bool
	err        error
}

// Next advances to the next value. It returns false at the end and after an error.
func (c *Cursor[T]) Next() bool {
	for len(c.page) == 0 {
		if c.isLastPage || c.err != nil {
			return false
		}
		if page, more, err := c.fetch(); err != nil {
			c.err = err
		} else {
			c.page, c.isLastPage = page, !more
		}
	}
	c.value, c.page = c.page[0], c.page[1:]
	return true
}

// Value returns the value at which Next stopped. The caller may keep it.
func (c *Cursor[T]) Value() T { return c.value }

// Err returns the error that ended the iteration, if any.
func (c *Cursor[T]) Err() error { return c.err }

// Collect returns all remaining values.
func (c *Cursor[T]) Collect() ([]T, error) {
	var values []T
	for c.Next() {
		values = append(values, c.value)
	}
	return values, c.err
}

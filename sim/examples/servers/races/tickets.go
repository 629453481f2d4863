// A server that hands out ticket numbers. Every access holds the lock, and still two clients can get the same number.
package main

import (
	"fmt"
	"log"
	"net/http"
	"sync"
)

type Counter struct {
	mutex sync.Mutex
	value int
}

func (c *Counter) Get() int {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.value
}

func (c *Counter) Set(value int) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.value = value
}

func (c *Counter) Next() int {
	next := c.Get() + 1
	c.Set(next)
	return next
}

func main() {
	var tickets Counter
	http.HandleFunc("/ticket", func(response http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(response, tickets.Next())
	})
	log.Fatal(http.ListenAndServe(":8000", nil))
}

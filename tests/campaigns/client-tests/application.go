// An application in Go that takes numbers until its standard input ends; tests/campaigns/redis_clients.py reads what it says. It is built together
// with the file of one library, which has `connect`.
//
//	application LIBRARY plain|cluster|sentinel SEQUENCE HOST:PORT,...
package main

import (
	"fmt"
	"io"
	"io/ioutil"
	"os"
	"strings"
	"time"
)

// asks is what the application does with a library: each returns the numbers that it got.
type asks struct {
	incr, pipeline, multi func() ([]int64, error)
}

func now() float64 { return float64(time.Now().UnixNano()) / 1e6 }

func attempt(what string, ask func() ([]int64, error)) {
	began := now()
	numbers, err := ask()
	said := strings.Trim(fmt.Sprint(numbers), "[]")
	if err != nil {
		// Its end is the cause; before it stand the addresses.
		causes := strings.Split(err.Error(), ": ")
		said = "! " + causes[len(causes)-1]
		// An answer begins with its code.
		if code := strings.Fields(err.Error())[0]; code == strings.ToUpper(code) {
			said = "! " + err.Error()
		}
	}
	fmt.Printf("%s %f %f %s\n", what, began, now(), said)
}

func main() {
	library, err := connect(os.Args[2], os.Args[3], strings.Split(os.Args[4], ","))
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	takeInPipelines := func() {
		attempt("pipeline", library.pipeline)
		attempt("multi", library.multi)
	}
	ended := make(chan bool)
	go func() {
		io.Copy(ioutil.Discard, os.Stdin)
		close(ended)
	}()
	takeInPipelines()
	for goesOn := true; goesOn; {
		attempt("incr", library.incr)
		select {
		case <-ended:
			goesOn = false
		case <-time.After(2 * time.Millisecond):
		}
	}
	takeInPipelines()
}

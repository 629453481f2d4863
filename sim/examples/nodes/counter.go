// A node for the g-counter and pn-counter workloads. It keeps the sum in the lin-kv service and handles each
// request in a goroutine. With -racy it writes the new sum without checking the old one, and loses updates.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"log"
	"os"
	"sync"
)

type body map[string]any

type message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body body   `json:"body"`
}

var racy = flag.Bool("racy", false, "use write instead of cas")

type node struct {
	id      string
	mutex   sync.Mutex
	lastID  float64
	waiting map[float64]chan body
}

func (n *node) send(dest string, content body) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(message{n.id, dest, content}); err != nil {
		log.Fatal(err)
	}
}

// call sends a request to lin-kv and waits for the reply.
func (n *node) call(request body) body {
	reply := make(chan body, 1)
	n.mutex.Lock()
	n.lastID++
	request["msg_id"] = n.lastID
	n.waiting[n.lastID] = reply
	n.mutex.Unlock()
	n.send("lin-kv", request)
	return <-reply
}

func (n *node) read() float64 {
	sum, _ := n.call(body{"type": "read", "key": "sum"})["value"].(float64)
	return sum
}

func (n *node) add(delta float64) {
	for {
		sum := n.read()
		update := body{"type": "cas", "key": "sum", "from": sum, "to": sum + delta, "create_if_not_exists": true}
		if *racy {
			update = body{"type": "write", "key": "sum", "value": sum + delta}
		}
		if n.call(update)["type"] != "error" {
			return
		}
	}
}

func (n *node) serve(request message) {
	reply := body{"type": request.Body["type"].(string) + "_ok", "in_reply_to": request.Body["msg_id"]}
	switch request.Body["type"] {
	case "add":
		n.add(request.Body["delta"].(float64))
	case "read":
		reply["value"] = n.read()
	}
	n.send(request.Src, reply)
}

func main() {
	flag.Parse()
	n := &node{waiting: map[float64]chan body{}}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var received message
		if err := json.Unmarshal(lines.Bytes(), &received); err != nil {
			log.Fatal(err)
		}
		if received.Body["type"] == "init" {
			n.id = received.Dest
		}
		if id, isReply := received.Body["in_reply_to"].(float64); isReply {
			n.mutex.Lock()
			if reply, isAwaited := n.waiting[id]; isAwaited {
				reply <- received.Body
				delete(n.waiting, id)
			}
			n.mutex.Unlock()
		} else {
			go n.serve(received)
		}
	}
}

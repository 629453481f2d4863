package pawl

import (
	"context"
	"strings"
)

// txToken carries an interactive transaction. It is normally in parts, and a node that has kept the transaction
// needs only the position.
type txToken struct {
	client    *Client
	parts     []string // None until the transaction has begun.
	position  string
	overlap   int  // How many parts go with the position. It grows if a load balancer spreads the calls.
	isInParts bool // The commit can take the last sets.
}

type executeReply struct {
	Transaction, Part, Position string
	NeedsToken                  bool
	Results                     []wireRaw
}

func (t *txToken) whole() string { return strings.Join(t.parts, "") }

// begin takes the last token of a run that met a conflict, if there was one.
func (c *Client) begin(ctx context.Context, retry string) (string, error) {
	var reply struct{ Transaction string }
	err := c.invoke(ctx, call{route: "POST transactions:begin", message: wireMessage{"retry": retry}, reply: &reply})
	return reply.Transaction, err
}

// execute returns one result for each step.
func (t *txToken) execute(ctx context.Context, steps []Step) ([]wireRaw, error) {
	reply, err := t.send(ctx, encodeSteps(steps))
	if err != nil {
		return nil, err
	}
	if len(reply.Results) != len(steps) {
		return nil, errMalformedResult()
	}
	t.isInParts, t.position = reply.Transaction == "", reply.Position
	if !t.isInParts {
		t.parts = []string{reply.Transaction}
	} else if reply.Part != "" {
		t.parts = append(t.parts, reply.Part)
	}
	return reply.Results, nil
}

func (t *txToken) send(ctx context.Context, steps []wireMessage) (executeReply, error) {
	post := func(message wireMessage) (reply executeReply, err error) {
		message["steps"] = steps
		err = t.client.invoke(ctx, call{route: "POST transactions:execute", message: message, reply: &reply})
		return reply, err
	}
	if len(t.parts) == 0 {
		return post(wireMessage{"begin": true})
	}
	if position := t.position; position != "" {
		t.position = ""
		latest := t.parts
		if len(latest) > t.overlap {
			latest = latest[len(latest)-t.overlap:]
		}
		reply, err := post(wireMessage{"position": position, "transaction": strings.Join(latest, "")})
		if err != nil || !reply.NeedsToken {
			return reply, err
		}
		t.overlap++
	}
	return post(wireMessage{"transaction": t.whole()})
}

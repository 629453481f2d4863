package pawl

import "strings"

// otherPort names a port of pawld that has refused a REST request, which therefore had no effect.
type otherPort string

func (p otherPort) Error() string { return string(p) }

// otherPorts has what those ports send, or what net/http quotes of it. An HTTP status would prove nothing, because a
// load balancer without a node can send any.
var otherPorts = map[string]otherPort{
	`\x04\x00\x00\x00\x00\x00`:                             "a gRPC port", // The header of HTTP/2's first frame.
	`malformed HTTP status code "Protocol"`:                "a Redis port",
	`{"error":"Not Found","code":5,"message":"Not Found"}`: "an etcd port",
	"not found; use /livez":                                "the monitoring port",
	"only GET and HEAD are served":                         "the monitoring port",
	"pawl: this is the port of --peer":                     "the peer port",
}

func otherPortOr(response string, otherwise error) error {
	for sign, port := range otherPorts {
		if strings.Contains(response, sign) {
			return port
		}
	}
	return otherwise
}

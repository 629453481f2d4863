package pawl

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
)

// wireRequest is an encoded HTTP request.
type wireRequest struct {
	Method string
	Path   string // Percent-encoded.
	Query  url.Values
	Body   []byte
}

// newWireRequest binds a message to a route of the form "METHOD PATH [FIELD]". The path is relative to /v1/ and can
// name one field in braces. FIELD is sent as the raw body; without it, the body of all methods but GET is JSON.
func newWireRequest(route string, message any) (wireRequest, error) {
	fields, err := wireEncode(message)
	if err != nil {
		return wireRequest{}, err
	}
	method, path, _ := strings.Cut(route, " ")
	path, bodyField, isRaw := strings.Cut(path, " ")
	if prefix, rest, ok := strings.Cut(path, "{"); ok {
		name, suffix, _ := strings.Cut(rest, "}")
		// The server ignores a trailing slash, so an empty name would select the listing.
		if scalarText(fields[name]) == "" {
			return wireRequest{}, fmt.Errorf("%s is empty", name)
		}
		// PathEscape would keep a colon, which can select another route.
		path = prefix + strings.ReplaceAll(url.QueryEscape(scalarText(fields[name])), "+", "%20") + suffix
		delete(fields, name)
	}
	request := wireRequest{Method: method, Path: "/v1/" + path, Query: url.Values{}}
	if method != "GET" && !isRaw {
		request.Body, err = json.Marshal(fields)
		return request, err
	}
	request.Body, _ = fields[bodyField].([]byte)
	delete(fields, bodyField)
	addParameters(request.Query, "", fields)
	return request, nil
}

func addParameters(query url.Values, prefix string, fields wireMessage) {
	for name, value := range fields {
		if nested, ok := value.(wireMessage); ok {
			addParameters(query, prefix+name+".", nested)
		} else {
			query.Set(prefix+name, scalarText(value))
		}
	}
}

func scalarText(value any) string {
	switch value := value.(type) {
	case nil:
		return ""
	case []byte:
		return string(value)
	default:
		return fmt.Sprint(value)
	}
}

package pawl

import "context"

const scriptRoute = "POST scripts:run"

// ScriptOp runs a Lua script as one transaction.
type ScriptOp struct {
	Source     string
	Keys, Args []string `wire:",bytes"` // The script's KEYS and ARGV.
	Space      string   // The space of the keys that its commands use.
	Ephemeral  bool
}

// ScriptStatus is a script's {ok = ...}.
type ScriptStatus string

// ScriptError is an {err = ...} that a script returned as a value.
type ScriptError string

type scriptValue struct {
	Integer *int64
	Text    *string `wire:",bytes"`
	List    *struct{ Values []scriptValue }
	Status  *ScriptStatus
	Error   *ScriptError
	Boolean *bool
	Number  *float64
}

// RunScript returns the script's value: nil, an int64, string, bool, float64, [ScriptStatus] or [ScriptError], or a
// []any of these. A script that raises an error fails with [ErrScriptFailed].
func (c *Client) RunScript(ctx context.Context, op ScriptOp, options ...WriteOption) (any, error) {
	reply, err := request[struct{ Value scriptValue }](ctx, c, scriptRoute, op, options)
	return reply.Value.unwrap(), err
}

func (v scriptValue) unwrap() any {
	switch {
	case v.Integer != nil:
		return *v.Integer
	case v.Text != nil:
		return *v.Text
	case v.Status != nil:
		return *v.Status
	case v.Error != nil:
		return *v.Error
	case v.Boolean != nil:
		return *v.Boolean
	case v.Number != nil:
		return *v.Number
	case v.List != nil:
		values := make([]any, len(v.List.Values))
		for i, value := range v.List.Values {
			values[i] = value.unwrap()
		}
		return values
	}
	return nil
}

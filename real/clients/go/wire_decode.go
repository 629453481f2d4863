package pawl

// encoding/json cannot fill the public types, whose names and formats differ from the protocol's, and going through
// maps costs several times as much. So this reads JSON straight into them.

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"time"
)

// wireRaw is a part of a response that is still JSON.
type wireRaw []byte

const nestingMax = 1000

var (
	errNotJSON   = errors.New("the response is not a JSON object")
	rawType      = reflect.TypeOf(wireRaw{})
	durationType = reflect.TypeOf(time.Second)
)

// wireUnmarshal parses a JSON response into the struct that target points to. It ignores unknown fields.
func wireUnmarshal(data []byte, target any) error {
	v := reflect.ValueOf(target).Elem()
	v.Set(reflect.Zero(v.Type()))
	d := decoder{rest: data}
	if d.peek() != '{' {
		return errNotJSON
	}
	return d.value(v, &wireField{name: "the response"})
}

// wireFields calls visit with the value of each field of a message.
func wireFields(message wireRaw, visit func(value wireRaw)) error {
	d := decoder{rest: message}
	return d.fields(func([]byte) error {
		value, err := d.skip()
		if err == nil {
			visit(value)
		}
		return err
	})
}

type decoder struct {
	rest  []byte
	depth int
}

// peek returns the next byte that is no white space, or 0 at the end.
func (d *decoder) peek() byte {
	for ; len(d.rest) > 0; d.rest = d.rest[1:] {
		if d.rest[0] > ' ' {
			return d.rest[0]
		}
	}
	return 0
}

func (d *decoder) take(mark byte) bool {
	if d.peek() != mark {
		return false
	}
	d.rest = d.rest[1:]
	return true
}

// items reads an object or array. item consumes one of its members.
func (d *decoder) items(open, end byte, item func() error) error {
	if d.depth++; d.depth > nestingMax || !d.take(open) {
		return errNotJSON
	}
	for isFirst := true; !d.take(end); isFirst = false {
		if !isFirst && !d.take(',') {
			return errNotJSON
		}
		if err := item(); err != nil {
			return err
		}
	}
	d.depth--
	return nil
}

// fields reads an object. field consumes one value.
func (d *decoder) fields(field func(name []byte) error) error {
	return d.items('{', '}', func() error {
		name, err := d.quoted()
		if err != nil || !d.take(':') {
			return errNotJSON
		}
		return field(name)
	})
}

// quoted reads a string. The result can share memory with the input.
func (d *decoder) quoted() ([]byte, error) {
	if d.peek() != '"' {
		return nil, errNotJSON
	}
	if end := 1 + bytes.IndexByte(d.rest[1:], '"'); end > 0 && bytes.IndexByte(d.rest[:end], '\\') < 0 {
		text := d.rest[1:end]
		d.rest = d.rest[end+1:]
		return text, nil
	}
	var text string
	escaped := json.NewDecoder(bytes.NewReader(d.rest))
	err := escaped.Decode(&text)
	d.rest = d.rest[escaped.InputOffset():]
	return []byte(text), err
}

// scalar reads the text of a string, number or Boolean.
func (d *decoder) scalar() ([]byte, error) {
	if d.peek() == '"' {
		return d.quoted()
	}
	end := bytes.IndexAny(d.rest, ",:{}[]\" \t\r\n")
	if end <= 0 {
		return nil, errNotJSON
	}
	text := d.rest[:end]
	d.rest = d.rest[end:]
	return text, nil
}

func (d *decoder) skip() (value wireRaw, err error) {
	next, start := d.peek(), d.rest
	skipOne := func() error {
		_, err := d.skip()
		return err
	}
	switch next {
	case '{':
		err = d.fields(func([]byte) error { return skipOne() })
	case '[':
		err = d.items('[', ']', skipOne)
	default:
		_, err = d.scalar()
	}
	return start[:len(start)-len(d.rest)], err
}

func (d *decoder) value(v reflect.Value, f *wireField) error {
	next := d.peek()
	if next == 'n' && bytes.HasPrefix(d.rest, []byte("null")) {
		d.rest = d.rest[len("null"):]
		return nil
	}
	if v.Kind() == reflect.Pointer {
		v.Set(reflect.New(v.Type().Elem()))
		v = v.Elem()
	}
	switch {
	case v.Type() == rawType:
		value, err := d.skip()
		v.SetBytes(value)
		return err
	case next == '{' && v.Kind() == reflect.Struct:
		return d.message(v)
	case next == '[' && v.Kind() == reflect.Slice:
		return d.list(v, f)
	}
	if text, err := d.scalar(); err != nil || !setScalar(text, v, f) {
		return fmt.Errorf("%s is not a valid %s", f.name, v.Type())
	}
	return nil
}

func (d *decoder) message(v reflect.Value) error {
	known := fieldsOf(v.Type())
	return d.fields(func(name []byte) error {
		for i := range known {
			if known[i].name == string(name) && v.Field(i).CanSet() {
				return d.value(v.Field(i), &known[i])
			}
		}
		_, err := d.skip()
		return err
	})
}

func (d *decoder) list(v reflect.Value, f *wireField) error {
	v.Set(reflect.MakeSlice(v.Type(), 0, 0))
	return d.items('[', ']', func() error {
		count := v.Len()
		if count == v.Cap() {
			v.Set(reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, 2*count+1), v))
		}
		v.SetLen(count + 1)
		return d.value(v.Index(count), f)
	})
}

func setScalar(text []byte, v reflect.Value, f *wireField) (ok bool) {
	isByteSlice := v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8
	switch {
	case isByteSlice || f.isBytes && v.Kind() == reflect.String:
		decoded := make([]byte, base64.StdEncoding.DecodedLen(len(text)))
		size, err := base64.StdEncoding.Decode(decoded, text)
		if isByteSlice {
			v.SetBytes(decoded[:size])
		} else {
			v.SetString(string(decoded[:size]))
		}
		return err == nil
	case v.Type() == durationType:
		duration, err := time.ParseDuration(string(text) + "ms")
		v.SetInt(int64(duration))
		return err == nil
	case v.Kind() == reflect.String:
		v.SetString(string(text))
		return true
	case v.Kind() == reflect.Bool:
		v.SetBool(string(text) == "true")
		return v.Bool() || string(text) == "false"
	case v.CanInt():
		number, err := strconv.ParseInt(string(text), 10, v.Type().Bits())
		v.SetInt(number)
		return err == nil
	case v.CanUint():
		number, err := strconv.ParseUint(string(text), 10, v.Type().Bits())
		v.SetUint(number)
		return err == nil
	case v.CanFloat():
		number, err := strconv.ParseFloat(string(text), 64)
		v.SetFloat(number)
		return err == nil
	}
	return false
}

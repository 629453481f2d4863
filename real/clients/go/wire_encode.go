package pawl

// The wire files map structs to pawl's REST requests, and its JSON responses back to structs. They are not a package
// of their own, because an import would fix the module's path, and programs also use the module under the name "pawl".
//
// A field is named in snake case, unless it has a tag such as `wire:"ttl_ms"`. The option in `wire:",bytes"` marks a
// string that is binary data in the protocol. Durations and times are milliseconds. Unlike JSON tags, this leaves the
// public types with their ordinary behaviour in encoding/json.

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"
)

// wireMessage is a message without a struct type.
type wireMessage = map[string]any

type wireField struct {
	name    string
	isBytes bool
	always  bool // Sent even if it is zero.
}

var fieldsByType sync.Map

func fieldsOf(t reflect.Type) []wireField {
	if cached, ok := fieldsByType.Load(t); ok {
		return cached.([]wireField)
	}
	fields := make([]wireField, t.NumField())
	for i := range fields {
		name, option, _ := strings.Cut(t.Field(i).Tag.Get("wire"), ",")
		if name == "" {
			name = snakeCase(t.Field(i).Name)
		}
		fields[i] = wireField{name, option == "bytes", option == "always"}
	}
	fieldsByType.Store(t, fields)
	return fields
}

func snakeCase(name string) string {
	var snake strings.Builder
	for i, letter := range name {
		if i > 0 && unicode.IsUpper(letter) && unicode.IsLower(rune(name[i-1])) {
			snake.WriteByte('_')
		}
		snake.WriteRune(unicode.ToLower(letter))
	}
	return snake.String()
}

// encoder builds a tree of wireMessage, []any, []byte, string and bool. It omits zero fields, so that an older
// server sees a newer field only if the caller sets it.
type encoder struct{ err error }

func (e *encoder) value(v reflect.Value, f wireField) any {
	switch value := v.Interface().(type) {
	case []byte:
		return append([]byte{}, value...)
	case time.Duration:
		if value < 0 {
			e.err = fmt.Errorf("%s is negative", f.name)
		}
		// Rounds up, because 0 would mean no limit.
		return strconv.FormatInt((value-1).Milliseconds()+1, 10)
	case time.Time:
		if value.UnixMilli() < 1 {
			return "1"
		}
		return strconv.FormatInt(value.UnixMilli(), 10)
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return e.value(v.Elem(), f)
	case reflect.Struct, reflect.Map:
		return e.message(v)
	case reflect.Slice:
		list := make([]any, v.Len())
		for i := range list {
			list[i] = e.value(v.Index(i), f)
		}
		return list
	case reflect.Bool:
		return v.Bool()
	case reflect.String:
		if f.isBytes {
			return []byte(v.String())
		}
		if !utf8.ValidString(v.String()) {
			e.err = fmt.Errorf("%s is not valid UTF-8", f.name)
		}
		return v.String()
	default:
		return fmt.Sprintf("%d", v.Interface())
	}
}

func (e *encoder) message(v reflect.Value) wireMessage {
	message := wireMessage{}
	if v.Kind() == reflect.Map {
		for name, value := range v.Interface().(wireMessage) {
			if value != time.Duration(0) {
				message[name] = e.value(reflect.ValueOf(value), wireField{name: name})
			}
		}
		return message
	}
	for i, f := range fieldsOf(v.Type()) {
		if f.always || !v.Field(i).IsZero() {
			message[f.name] = e.value(v.Field(i), f)
		}
	}
	return message
}

// wireEncode converts a struct or a wireMessage. The result shares no memory with it.
func wireEncode(message any) (wireMessage, error) {
	var e encoder
	fields := e.message(reflect.Indirect(reflect.ValueOf(message)))
	return fields, e.err
}

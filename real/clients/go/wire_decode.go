package pawl

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"time"
)

// wireUnmarshal parses a JSON response into the struct that target points to. It ignores unknown fields.
func wireUnmarshal(data []byte, target any) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	var message wireMessage
	if err := decoder.Decode(&message); err != nil {
		return err
	}
	return wireDecode(message, target)
}

// wireDecode is like wireUnmarshal, for a part of a response that was kept as a wireMessage.
func wireDecode(message wireMessage, target any) error {
	v := reflect.ValueOf(target).Elem()
	v.Set(reflect.Zero(v.Type()))
	return decode(message, v, wireField{name: "the response"})
}

func decode(value any, v reflect.Value, f wireField) error {
	if value == nil {
		return nil
	}
	if v.Kind() == reflect.Pointer {
		v.Set(reflect.New(v.Type().Elem()))
		v = v.Elem()
	}
	message, isMessage := value.(wireMessage)
	list, isList := value.([]any)
	switch {
	case isMessage && v.Kind() == reflect.Map:
		v.Set(reflect.ValueOf(message))
	case isMessage && v.Kind() == reflect.Struct:
		for i, f := range fieldsOf(v.Type()) {
			if !v.Field(i).CanSet() {
				continue
			}
			if err := decode(message[f.name], v.Field(i), f); err != nil {
				return err
			}
		}
	case isList && v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), len(list), len(list)))
		for i, item := range list {
			if err := decode(item, v.Index(i), f); err != nil {
				return err
			}
		}
	case isMessage || isList || !decodeScalar(scalarText(value), v, f):
		return fmt.Errorf("%s is not a valid %s", f.name, v.Type())
	}
	return nil
}

func decodeScalar(text string, v reflect.Value, f wireField) (ok bool) {
	var value any
	var err error
	switch {
	case f.isBytes || v.Type() == reflect.TypeOf([]byte{}):
		value, err = base64.StdEncoding.DecodeString(text)
	case v.Type() == reflect.TypeOf(time.Second):
		value, err = time.ParseDuration(text + "ms")
	case v.Kind() == reflect.String:
		value = text
	case v.Kind() == reflect.Bool:
		value, err = strconv.ParseBool(text)
	case v.CanInt():
		value, err = strconv.ParseInt(text, 10, v.Type().Bits())
	case v.CanUint():
		value, err = strconv.ParseUint(text, 10, v.Type().Bits())
	case v.CanFloat():
		value, err = strconv.ParseFloat(text, 64)
	default:
		return false
	}
	v.Set(reflect.ValueOf(value).Convert(v.Type()))
	return err == nil
}

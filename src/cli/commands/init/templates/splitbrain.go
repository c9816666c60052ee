// This constraint keeps the file out of your own package. The workload builds it by name.
//go:build ignore

// Serves splitbrain's external driver protocol from the methods of a client. You need not edit this file.

package main

import (
	"context"
	"database/sql/driver"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"reflect"
	"runtime/debug"
	"strings"
	"sync"
	"time"
)

// IDs identify a lock's owner, or a request that splitbrain retries.
type IDs struct {
	Client  int64 `json:"client-id"`
	Request int64 `json:"request-id"`
}

// Serve calls the exported methods of client, each in a goroutine of its own, until standard input ends.
//
// The method Add implements the operation `add`, and BookedTwice the invariant `booked_twice`. Its parameters
// are the operation's arguments in order, and in any position a context.Context, which ends at the workload's
// timeout, and IDs. It returns a result, an error, both or nothing.
func Serve(client any) {
	requests, responses := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	requests.UseNumber()
	// Output without a line break would otherwise become part of a response.
	os.Stdout = os.Stderr
	var start struct{ Timeout float64 }
	if err := requests.Decode(&start); err != nil {
		log.Fatalf("start this program with `splitbrain run`: %v", err)
	}
	var writing sync.Mutex
	for {
		var request protocolRequest
		if requests.Decode(&request) != nil {
			return
		}
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), protocolSeconds(start.Timeout))
			defer cancel()
			response := request.execute(ctx, reflect.ValueOf(client))
			response.ID = request.ID
			writing.Lock()
			defer writing.Unlock()
			if err := responses.Encode(response); err != nil {
				log.Fatalf("cannot write a response: %v", err)
			}
		}()
	}
}

type protocolRequest struct {
	IDs
	ID    int64
	F     string
	Key   *string
	Value any
}

type protocolResponse struct {
	ID    int64  `json:"id"`
	Type  string `json:"type"`
	Value any    `json:"value"`
	Error string `json:"error,omitempty"`
}

func protocolSeconds(seconds float64) time.Duration {
	return time.Duration(seconds * float64(time.Second))
}

func (r protocolRequest) execute(ctx context.Context, client reflect.Value) (response protocolResponse) {
	if r.F == "sleep" {
		seconds, _ := r.Value.(json.Number).Float64()
		time.Sleep(protocolSeconds(seconds))
		return protocolResponse{Type: "ok"}
	}
	method, err := r.method(client)
	var arguments []reflect.Value
	if err == nil {
		arguments, err = r.bind(ctx, method.Type())
	}
	if err != nil {
		return protocolResponse{Type: "fail", Error: err.Error()}
	}
	// An HTTP server survives a panic in a handler, too.
	defer func() {
		if cause := recover(); cause != nil {
			log.Printf("panic: %v\n%s", cause, debug.Stack())
			response = protocolResponse{Type: "info", Error: fmt.Sprintf("raised panic: %v", cause)}
		}
	}()
	results := method.Call(arguments)
	if last := len(results) - 1; last >= 0 && results[last].Type().Implements(reflect.TypeOf(&err).Elem()) {
		if !results[last].IsZero() {
			return protocolResponse{Type: "info", Error: fmt.Sprintf("raised %T: %[1]v", results[last].Interface())}
		}
		results = results[:last]
	}
	switch len(results) {
	case 0:
		return protocolResponse{Type: "ok"}
	case 1:
		return r.respond(results[0])
	}
	return protocolResponse{Type: "info", Error: "the method has several results. Return one, and an error"}
}

func (r protocolRequest) method(client reflect.Value) (reflect.Value, error) {
	name := r.F
	if r.F == "transaction" || r.F == "invariant" {
		name = *r.Key
	}
	joined := strings.NewReplacer("_", "", "-", "").Replace(name)
	for i := 0; i < client.NumMethod(); i++ {
		if strings.EqualFold(client.Type().Method(i).Name, joined) {
			return client.Method(i), nil
		}
	}
	return reflect.Value{}, fmt.Errorf(
		"%s has no exported method for `%s`. Add it, or list the others in `operations`", client.Type(), name)
}

func (r protocolRequest) arguments() (arguments []any) {
	if r.Key != nil && r.F != "transaction" && r.F != "invariant" {
		arguments = append(arguments, *r.Key)
	}
	list, _ := r.Value.([]any)
	switch {
	case r.F == "transaction" || r.F == "transfer":
		for _, named := range list {
			arguments = append(arguments, named.([]any)[1])
		}
	case r.F == "cas" || r.F == "insert":
		arguments = append(arguments, list...)
	case r.F != "invariant" && r.Value != nil:
		arguments = append(arguments, r.Value)
	}
	return arguments
}

// bind converts the arguments to the types of the method's parameters.
func (r protocolRequest) bind(ctx context.Context, method reflect.Type) ([]reflect.Value, error) {
	var bound []reflect.Value
	rest := r.arguments()
	misfit := fmt.Errorf("the method is a %s, but its arguments are %v", method, rest)
	for i := 0; i < method.NumIn(); i++ {
		parameter := reflect.New(method.In(i))
		switch pointer := parameter.Interface().(type) {
		case *context.Context:
			*pointer = ctx
		case *IDs:
			*pointer = r.IDs
		default:
			if len(rest) == 0 {
				return nil, misfit
			}
			argument := rest[0]
			rest = rest[1:]
			if method.In(i).Kind() == reflect.String {
				argument = fmt.Sprint(argument)
			}
			text, err := json.Marshal(argument)
			if err != nil || json.Unmarshal(text, pointer) != nil {
				return nil, misfit
			}
		}
		bound = append(bound, parameter.Elem())
	}
	if len(rest) > 0 {
		return nil, misfit
	}
	return bound, nil
}

func (r protocolRequest) respond(result reflect.Value) protocolResponse {
	value := protocolValue(result)
	if rows, isList := value.([]any); isList && r.F == "invariant" {
		for i, row := range rows {
			rows[i] = fmt.Sprint(row)
		}
	}
	if isSuccess, isBool := value.(bool); isBool && r.F != "invariant" {
		if isSuccess {
			return protocolResponse{Type: "ok"}
		}
		return protocolResponse{Type: "mismatch"}
	}
	// A count of rows or a nil could be a refusal, and taking it for a success would be a false alarm.
	isAmbiguous := false
	switch r.F {
	case "cas", "remove", "claim", "take", "transfer", "transaction":
		isAmbiguous = true
	case "acquire":
		_, isToken := value.(json.Number)
		isAmbiguous = !isToken
	case "txn":
		steps, _ := value.([]any)
		isAmbiguous = len(steps) == 0
	}
	if isAmbiguous {
		advice := "Return true for a success and false for a refusal"
		return protocolResponse{Type: "info", Error: fmt.Sprintf("ambiguous result `%v`. %s", value, advice)}
	}
	return protocolResponse{Type: "ok", Value: value}
}

// protocolValue converts a result to JSON. A struct becomes the list of its fields, and a map that of its pairs.
func protocolValue(value reflect.Value) any {
	isReference := value.Kind() == reflect.Pointer || value.Kind() == reflect.Interface
	if !value.IsValid() || isReference && value.IsNil() {
		return nil
	}
	if value.CanInterface() {
		// For example, sql.NullInt64.
		if valuer, ok := value.Interface().(driver.Valuer); ok {
			if column, err := valuer.Value(); err == nil {
				return protocolValue(reflect.ValueOf(column))
			}
		}
	}
	list := []any{}
	switch kind := value.Kind(); {
	case isReference:
		return protocolValue(value.Elem())
	case kind == reflect.Bool:
		return value.Bool()
	case value.CanInt():
		return json.Number(fmt.Sprint(value.Int()))
	case value.CanUint():
		return json.Number(fmt.Sprint(value.Uint()))
	case value.CanFloat() && value.Float() == float64(int64(value.Float())):
		return json.Number(fmt.Sprint(int64(value.Float())))
	case kind == reflect.Slice && value.Type().Elem().Kind() == reflect.Uint8:
		if value.IsNil() {
			return nil
		}
		return string(value.Bytes())
	case kind == reflect.Slice || kind == reflect.Array:
		for i := 0; i < value.Len(); i++ {
			list = append(list, protocolValue(value.Index(i)))
		}
	case kind == reflect.Map:
		for entry := value.MapRange(); entry.Next(); {
			list = append(list, []any{protocolValue(entry.Key()), protocolValue(entry.Value())})
		}
	case kind == reflect.Struct && value.Type() != reflect.TypeOf(time.Time{}):
		for i := 0; i < value.NumField(); i++ {
			list = append(list, protocolValue(value.Field(i)))
		}
	default:
		return fmt.Sprint(value)
	}
	return list
}

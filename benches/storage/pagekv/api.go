package main

import (
	"encoding/json"
	"io"
	"net/http"
	"sync"
)

// api serves GET, PUT and DELETE of a key. A PUT with `expected` is a compare-and-set.
type api struct {
	mutex sync.Mutex
	store *store
}

type update struct {
	Value    *string
	Expected *string
}

func (a *api) ServeHTTP(response http.ResponseWriter, request *http.Request) {
	key := request.URL.Path
	var body update
	if request.Method == http.MethodPut {
		err := json.NewDecoder(request.Body).Decode(&body)
		if err != nil || body.Value == nil || entrySize(key, *body.Value) > pageCapacity {
			http.Error(response, "the body must be JSON with a string `value` that fits into a page", http.StatusBadRequest)
			return
		}
	}
	status, value := a.execute(request.Method, key, body)
	response.WriteHeader(status)
	io.WriteString(response, value)
}

func (a *api) execute(method, key string, body update) (int, string) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	value, exists := a.store.get(key)
	switch method {
	case http.MethodGet:
		if !exists {
			return http.StatusNotFound, ""
		}
		return http.StatusOK, value
	case http.MethodPut:
		if body.Expected != nil && (!exists || value != *body.Expected) {
			return http.StatusConflict, ""
		}
		a.store.put(key, *body.Value)
	case http.MethodDelete:
		a.store.remove(key)
	default:
		return http.StatusMethodNotAllowed, ""
	}
	return http.StatusOK, ""
}

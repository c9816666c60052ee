// This constraint keeps the file out of your own package. The workload builds it by name.
//go:build ignore

// The client under test. To test your library, call it here as your application does, with its pool and retries.
//
// Each exported method of Client is an operation. Returning means success, and returning false a refusal.
// After an error or a timeout the outcome is unknown.
package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
)

type Client struct{ url string }

// Runs once per process. URL is a connection URL for the server, with its login.
func main() {
	Serve(Client{os.Getenv("URL")})
}

func (c Client) Read(ctx context.Context, key string) ([]byte, error) {
	return c.send(ctx, "GET", key, "")
}

func (c Client) Write(ctx context.Context, key string, value int64) error {
	_, err := c.send(ctx, "PUT", key, fmt.Sprint(value))
	return err
}

func (c Client) Cas(ctx context.Context, key string, expected, value int64) (bool, error) {
	body, err := c.send(ctx, "PUT", fmt.Sprintf("%s?expected=%d", key, expected), fmt.Sprint(value))
	return body != nil, err
}

// send stands in for your client library. It returns nil if the key is missing or a precondition fails.
func (c Client) send(ctx context.Context, method, path, body string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, c.url+"/kv/"+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case 200:
		return io.ReadAll(response.Body)
	case 404, 412:
		return nil, nil
	}
	return nil, fmt.Errorf("status %s", response.Status)
}

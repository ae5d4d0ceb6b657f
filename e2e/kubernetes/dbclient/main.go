// Command dbclient stands in for psql, because the cluster can pull no public image. It posts its standard input
// to the URL in $DATABASE with the password in $PASSWORD, and prints the response. Unless that is a success, it then exits with 1.
package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
)

func main() {
	err := query(context.Background())
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func query(ctx context.Context) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, os.Getenv("DATABASE"), os.Stdin)
	if err != nil {
		return fmt.Errorf("reading $DATABASE: %w", err)
	}
	request.SetBasicAuth("", os.Getenv("PASSWORD"))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return fmt.Errorf("sending the query: %w", err)
	}
	defer func() { _ = response.Body.Close() }() // only read from
	_, err = io.Copy(os.Stdout, response.Body)
	if err != nil {
		return fmt.Errorf("reading the rows: %w", err)
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the query has failed: %s", response.Status)
	}
	return nil
}

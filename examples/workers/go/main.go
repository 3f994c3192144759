// Command worker is a Sutra worker that needs only the standard library.
// Copy the folder, and replace the handlers in this file with your own.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"math"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"
)

func main() {
	host, _ := os.Hostname()
	worker := &Worker{
		URL:         os.Getenv("ENGINE_URL"),
		APIKey:      os.Getenv("ENGINE_API_KEY"),
		ID:          fmt.Sprintf("%s-%d", host, os.Getpid()),
		Concurrency: 8,
		Handlers:    map[string]Handler{"score-request": score},
	}
	if worker.URL == "" {
		log.Fatal("set ENGINE_URL, for example to http://127.0.0.1:8080")
	}
	if os.Getenv("BANK_URL") != "" {
		worker.Handlers["charge"] = charge
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	go func() {
		<-ctx.Done()
		stop() // A second signal ends the process at once.
		log.Print("stopping")
	}()
	worker.Run(ctx)
}

func score(_ context.Context, task Task) (any, error) {
	var order struct {
		Amount  *float64
		Country string
	}
	if err := json.Unmarshal(task.Body, &order); err != nil || order.Amount == nil {
		return nil, &Failure{Err: errors.New("the order has no amount"), Outcome: NotStarted, Permanent: true}
	}
	points := 100 - *order.Amount/100
	if order.Country != "DE" {
		points -= 10
	}
	return map[string]float64{"score": math.Max(0, math.Min(100, math.Round(points)))}, nil
}

var bank = &http.Client{Timeout: time.Minute}

func charge(ctx context.Context, task Task) (any, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, os.Getenv("BANK_URL"), bytes.NewReader(task.Body))
	if err != nil {
		return nil, &Failure{Err: err, Outcome: NotStarted}
	}
	req.Header.Set("Content-Type", "application/json")
	// A task can run twice. With this key, the bank charges only once.
	req.Header.Set("Idempotency-Key", task.IdempotencyKey)
	resp, err := bank.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	switch resp.StatusCode {
	case http.StatusOK:
		var payment json.RawMessage
		err := json.NewDecoder(resp.Body).Decode(&payment)
		return payment, err
	case http.StatusPaymentRequired:
		return nil, BPMNError("DECLINED")
	case http.StatusTooManyRequests:
		return nil, &Failure{Err: errors.New("the bank is busy"), Outcome: Failed}
	default:
		return nil, fmt.Errorf("the bank answered %d", resp.StatusCode)
	}
}

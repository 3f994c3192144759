// A worker for the channel `score-request` with Go's standard library alone.
//
//	go run examples/workers/score_worker.go http://127.0.0.1:8080
//
// It fetches one task at a time, keeps its lock while it works, and completes it or reports a failure. SIGTERM ends it
// after the task in hand. Several goroutines that fetch and work are several workers.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"
)

const (
	lockDuration = 30 * time.Second
	fetchWait    = 20 * time.Second
)

var (
	baseURL  = "http://127.0.0.1:8080"
	workerID = fmt.Sprintf("scorer-go-%d", os.Getpid())
	// The engine refused the call, and would refuse it again. After any other error the same call may be repeated.
	errRefused = errors.New("refused")
)

type fields map[string]any

type task struct {
	ID        string
	LockToken string
	Body      json.RawMessage
}

// score is the work itself. Longer work must stop when its context ends, because the lock is then lost.
func score(_ context.Context, body json.RawMessage) (any, error) {
	var order struct {
		Amount  float64
		Country string
	}
	if err := json.Unmarshal(body, &order); err != nil {
		return nil, err
	}
	points := 100 - order.Amount/100
	if order.Country != "DE" {
		points -= 10
	}
	return fields{"score": max(0, min(100, math.Round(points)))}, nil
}

func iso(duration time.Duration) string { return fmt.Sprintf("PT%gS", duration.Seconds()) }

// post makes one call, and gives it up after the timeout, so that a dead connection is noticed.
func post(ctx context.Context, timeout time.Duration, path string, body fields, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	body["workerId"] = workerID
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, "POST", baseURL+"/sutra/external-tasks/"+path, bytes.NewReader(text))
	if err != nil {
		return err
	}
	request.Header.Set("content-type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err = io.ReadAll(response.Body)
	switch {
	case err != nil:
		return err
	case response.StatusCode == http.StatusOK:
		return json.Unmarshal(text, answer)
	case response.StatusCode == http.StatusTooManyRequests || response.StatusCode >= 500:
		return errors.New(response.Status)
	default:
		return fmt.Errorf("%w: %s", errRefused, text)
	}
}

func (t task) call(ctx context.Context, verb string, body fields) error {
	body["lockToken"] = t.LockToken
	return post(ctx, lockDuration/6, t.ID+"/"+verb, body, &fields{})
}

// sleep returns false if the context has ended first.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(duration):
		return true
	}
}

// keepLock extends the lock at a third of its time. A refusal says that somebody else has the task, or nobody wants it.
func (t task) keepLock(held context.Context, lose context.CancelFunc) {
	for sleep(held, lockDuration/3) {
		if errors.Is(t.call(held, "extend-lock", fields{"lockDuration": iso(lockDuration)}), errRefused) {
			lose()
		}
	}
}

// report says how a task ended, until the engine has it or the lock is over: token and completionId make that safe.
func (t task) report(verb string, body fields) error {
	ctx, cancel := context.WithTimeout(context.Background(), lockDuration)
	defer cancel()
	for {
		err := t.call(ctx, verb, body)
		if err == nil || errors.Is(err, errRefused) || !sleep(ctx, time.Second) {
			return err
		}
	}
}

func (t task) work() error {
	held, lose := context.WithCancel(context.Background())
	defer lose()
	go t.keepLock(held, lose)
	result, err := score(held, t.Body)
	if held.Err() != nil {
		return errors.New("the lock is lost")
	}
	if err != nil { // one retry is spent
		return errors.Join(err, t.report("failure", fields{"errorMessage": err.Error(), "retryTimeout": "PT1S"}))
	}
	return t.report("complete", fields{"completionId": t.ID, "result": result})
}

func main() {
	if len(os.Args) > 1 {
		baseURL = os.Args[1]
	}
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	for backoff := time.Second; running.Err() == nil; {
		var answer struct{ Tasks []task }
		err := post(running, fetchWait+10*time.Second, "fetch-and-lock", fields{
			"channels":             []string{"score-request"},
			"maxTasks":             1,
			"lockDuration":         iso(lockDuration),
			"asyncResponseTimeout": iso(fetchWait),
		}, &answer)
		if err != nil && running.Err() == nil {
			log.Printf("%v; trying again", err)
			sleep(running, backoff)
			backoff = min(2*backoff, 30*time.Second)
			continue
		}
		backoff = time.Second
		for _, fetched := range answer.Tasks {
			if err := fetched.work(); err != nil {
				log.Printf("%s: %v", fetched.ID, err)
			} else {
				log.Printf("scored %s", fetched.ID)
			}
		}
	}
}

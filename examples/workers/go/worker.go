package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	fetchWait     = 5 * time.Second // A stop waits for the open fetch, so this is short.
	callTimeout   = 10 * time.Second
	reportTimeout = 15 * time.Minute // A lock can survive an outage of the engine.
	drainTimeout  = 20 * time.Second // After a stop, handlers are cancelled at this time,
	stopTimeout   = 25 * time.Second // and reports are given up at this one.
)

const upgradeAdvice = "If the address is right, the engine is older than this SDK: upgrade the engine"

// Task is one attempt at a piece of work.
type Task struct {
	ID, Channel, IdempotencyKey, LockToken string
	Body                                   json.RawMessage
	Attempts                               int
	Undoable                               bool
	LockedAt, LockExpiresAt                time.Time
}

// Handler does a task, and returns an error if ctx ends first.
// An error other than a *Failure or a BPMNError has the outcome Unknown.
type Handler func(ctx context.Context, task Task) (result any, err error)

// Outcome says whether failed work had its effect.
type Outcome string

const (
	NotStarted Outcome = "not_started" // Nothing was sent to the target.
	Failed     Outcome = "failed"      // The target refused.
	Unknown    Outcome = "unknown"     // The effect may have happened.
)

// Failure is an error that states its outcome. A permanent one is not retried.
type Failure struct {
	Err       error
	Outcome   Outcome
	Permanent bool
}

func (f *Failure) Error() string { return fmt.Sprint(f.Err) }
func (f *Failure) Unwrap() error { return f.Err }

// BPMNError is the code of a business error that the process handles.
type BPMNError string

func (e BPMNError) Error() string { return string(e) }

// Worker runs the tasks of each channel that has a handler.
type Worker struct {
	URL, APIKey, ID string
	Concurrency     int
	Handlers        map[string]Handler
}

type fields map[string]any

// Run works until ctx ends, and then waits for the running tasks.
func (w *Worker) Run(ctx context.Context) {
	handling, reporting := outlast(ctx, drainTimeout), outlast(ctx, stopTimeout)
	slots := make(chan struct{}, w.Concurrency)
	var running sync.WaitGroup
	for ctx.Err() == nil {
		select {
		case slots <- struct{}{}: // Waits until a slot is free.
			<-slots
		case <-ctx.Done():
			continue
		}
		// A stop does not abort the fetch, because tasks in an unread answer would stay locked.
		tasks, err := w.fetch(reporting, cap(slots)-len(slots))
		if err != nil {
			log.Printf("fetch failed: %v", err)
			sleep(ctx, retryDelay(err))
		}
		for _, task := range tasks {
			slots <- struct{}{}
			running.Add(1)
			go func(task Task) {
				defer func() { <-slots; running.Done() }()
				var err error
				if ctx.Err() == nil {
					err = w.work(handling, reporting, task)
				} else { // A delay tells a saga that the work has not begun.
					err = w.call(reporting, reportTimeout, task, "unlock", fields{"delay": "PT0S"})
				}
				if err != nil {
					log.Printf("task %s was not reported: %v", task.ID, err)
				}
			}(task)
		}
	}
	running.Wait()
}

func (w *Worker) fetch(ctx context.Context, maxTasks int) ([]Task, error) {
	var channels []string
	for name := range w.Handlers {
		channels = append(channels, name)
	}
	var answer struct{ Tasks []Task }
	body := fields{"channels": channels, "maxTasks": maxTasks, "asyncResponseTimeout": iso(fetchWait)}
	err := w.post(ctx, fetchWait+callTimeout, "fetch-and-lock", body, &answer)
	for _, task := range answer.Tasks {
		if task.LockedAt.IsZero() {
			return nil, errors.New("a task has no lockedAt. " + upgradeAdvice)
		}
	}
	return answer.Tasks, err
}

func (w *Worker) work(handling, reporting context.Context, task Task) error {
	ctx, cancel := context.WithCancel(handling)
	defer cancel()
	var lost atomic.Bool
	go func() {
		if err := w.keepLock(ctx, task); ctx.Err() == nil {
			log.Printf("task %s is no longer locked: %v", task.ID, err)
			lost.Store(true)
			cancel()
		}
	}()
	report := func(verb string, body fields) error {
		body["completionId"] = fmt.Sprintf("%s-%d-%s", task.ID, task.Attempts, verb)
		return w.call(reporting, reportTimeout, task, verb, body)
	}
	fail := func(err error) error {
		log.Printf("task %s failed: %v", task.ID, err)
		failure := &Failure{}
		errors.As(err, &failure)
		body := fields{"errorMessage": fmt.Sprintf("%.4000v", err), "outcome": Unknown, "retryable": !failure.Permanent}
		if failure.Outcome != "" {
			body["outcome"] = failure.Outcome
		}
		return report("failure", body)
	}

	var code BPMNError
	result, err := w.handle(ctx, task)
	switch {
	case lost.Load():
		// The handler may have stopped halfway, and the engine may still hold the lock and take its result.
		return errors.New("its handler was told that the lock is lost")
	case err == nil:
		err = report("complete", fields{"result": result})
	case errors.As(err, &code):
		err = report("bpmn-error", fields{"errorCode": code})
	default:
		return fail(err)
	}
	if r := refusalOf(err); (r.Status == 400 || r.Status == 413 || r.Status == 422) && !r.fromOlderEngine() {
		// The work is done, and another attempt would only be refused again.
		return fail(&Failure{Err: err, Outcome: Unknown, Permanent: true})
	}
	return err
}

func (w *Worker) handle(ctx context.Context, task Task) (result json.RawMessage, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v", cause)
		}
	}()
	value, err := w.Handlers[task.Channel](ctx, task)
	if err != nil {
		return nil, err
	}
	if result, err = json.Marshal(value); err != nil {
		return nil, &Failure{Err: err, Outcome: Unknown, Permanent: true}
	}
	return result, nil
}

// keepLock extends the lock until ctx ends, the engine refuses, or the lock runs out without an answer.
func (w *Worker) keepLock(ctx context.Context, task Task) (err error) {
	lock := task.LockExpiresAt.Sub(task.LockedAt)
	body := fields{"lockDuration": iso(lock), "atLeast": true}
	extend := func() error { return w.call(ctx, lock*2/3, task, "extend-lock", body) }
	for err == nil && sleep(ctx, lock/3) {
		err = extend()
		if task.Undoable && refusalOf(err).Code == "SUTRA.EXTERNAL_TASK.WITHDRAWN" {
			// A saga was interrupted. The handler goes on, because the saga needs its result to undo the work.
			body["stopSeen"] = true
			err = extend()
		}
	}
	return err
}

// call repeats a call on a task until the engine accepts it, refuses it permanently, or the timeout passes.
func (w *Worker) call(ctx context.Context, timeout time.Duration, task Task, verb string, body fields) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	body["lockToken"] = task.LockToken
	for {
		err := w.post(ctx, callTimeout, task.ID+"/"+verb, body, &struct{}{})
		if err == nil || refusalOf(err).permanent() || !sleep(ctx, retryDelay(err)) {
			return err
		}
	}
}

func (w *Worker) post(ctx context.Context, timeout time.Duration, path string, body fields, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	body["workerId"] = w.ID
	data, err := json.Marshal(body)
	if err != nil {
		return err
	}
	url := strings.TrimSuffix(w.URL, "/") + "/sutra/external-tasks/" + path
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(data))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	if w.APIKey != "" {
		req.Header.Set("Authorization", "Bearer "+w.APIKey)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusOK {
		return json.NewDecoder(resp.Body).Decode(answer)
	}
	r := refusal{Status: resp.StatusCode, retryAfter: resp.Header.Get("Retry-After")}
	_ = json.NewDecoder(resp.Body).Decode(&r) // A proxy's answer may not be JSON.
	return r
}

// refusal is an answer with a status other than 200.
type refusal struct {
	Status       int `json:"-"`
	Code, Detail string
	Attributes   struct{ Retryable bool }
	retryAfter   string
}

func (r refusal) Error() string {
	text := fmt.Sprintf("%d %s: %s", r.Status, r.Code, r.Detail)
	if r.fromOlderEngine() {
		return text + ". " + upgradeAdvice
	}
	return text
}

// fromOlderEngine tells whether the engine does not know a route, method or field that the worker has sent.
func (r refusal) fromOlderEngine() bool {
	unknownField := r.Code == "SUTRA.EXTERNAL_TASK.REQUEST_INVALID" && strings.Contains(r.Detail, `" is unknown;`)
	return unknownField || r.Code == "SUTRA.HTTP.ROUTE_UNKNOWN" || r.Code == "SUTRA.HTTP.METHOD_NOT_ALLOWED"
}

func (r refusal) permanent() bool {
	return r.Status/100 == 4 && r.Status != 408 && r.Status != 429 && !r.Attributes.Retryable
}

// refusalOf returns the zero value for any other error.
func refusalOf(err error) (r refusal) {
	errors.As(err, &r)
	return r
}

func retryDelay(err error) time.Duration {
	if seconds, _ := strconv.Atoi(refusalOf(err).retryAfter); seconds > 0 {
		return time.Duration(seconds) * time.Second
	}
	return time.Second
}

func iso(d time.Duration) string { return fmt.Sprintf("PT%.3fS", d.Seconds()) }

// sleep returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	timer, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	<-timer.Done()
	return ctx.Err() == nil
}

// outlast returns a context that ends d later than parent.
func outlast(parent context.Context, d time.Duration) context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		<-parent.Done()
		time.AfterFunc(d, cancel)
	}()
	return ctx
}

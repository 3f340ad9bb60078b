// Appends to a stream and follows it, with the standard library alone.
//
//	go run orders.go append '{"order":17}' '{"order":18}'
//	go run orders.go follow
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

const events = "http://127.0.0.1:8440/v1/streams/orders/events"

// The server sends a heartbeat every 15 seconds.
const silence = 35 * time.Second

// A problem is a refusal of the server, or a proxy's status.
type problem struct {
	Status    int
	Detail    string
	Retryable bool
}

func (p problem) Error() string { return fmt.Sprint(p.Status, " ", p.Detail) }

// mayPass is true for a broken connection, and for a refusal that a later try can avoid.
func mayPass(err error) bool {
	var p problem
	return !errors.As(err, &p) || p.Retryable || p.Status >= 500
}

func send(request *http.Request) (*http.Response, error) {
	response, err := http.DefaultClient.Do(request)
	if err != nil || response.StatusCode < 300 {
		return response, err
	}
	defer response.Body.Close()
	p := problem{Status: response.StatusCode}
	_ = json.NewDecoder(response.Body).Decode(&p) // A proxy's page isn't JSON.
	return nil, p
}

// appendEvent stores an event once, because each try has the same key. The server remembers a key for 15 minutes.
func appendEvent(payload string) error {
	key, deadline := rand.Text(), time.Now().Add(2*time.Minute)
	for {
		err := tryAppend(key, payload)
		if err == nil || !mayPass(err) || time.Now().After(deadline) {
			return err
		}
		log.Print("trying again: ", err)
		time.Sleep(time.Second)
	}
}

func tryAppend(key, payload string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, "POST", events, strings.NewReader(payload))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Idempotency-Key", key)
	response, err := send(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	// After a redirect, the status 200 may be that of a read.
	var stored struct{ Last string }
	if err := json.NewDecoder(response.Body).Decode(&stored); err != nil || stored.Last == "" {
		return errors.New("the response isn't an acknowledgement")
	}
	return nil
}

// follow calls handle once for each event after the cursor, until the stream is finished.
func follow(cursor string, handle func(json.RawMessage)) error {
	for {
		err := listen(&cursor, handle)
		if err == nil || !mayPass(err) {
			return err
		}
		log.Print("reconnecting: ", err)
		time.Sleep(time.Second)
	}
}

// listen reads one connection of Server-Sent Events, and moves the cursor.
func listen(cursor *string, handle func(json.RawMessage)) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	dead := time.AfterFunc(silence, cancel)
	defer dead.Stop()
	query := "?after=" + *cursor
	if *cursor == "earliest" {
		query += "&wait=true" // for a stream that doesn't exist yet
	}
	request, err := http.NewRequestWithContext(ctx, "GET", events+query, nil)
	if err != nil {
		return err
	}
	request.Header.Set("Accept", "text/event-stream")
	response, err := send(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	for lines := bufio.NewReader(watched{response.Body, dead}); ; {
		line, err := lines.ReadString('\n')
		if err != nil {
			return err
		}
		text, isMessage := strings.CutPrefix(line, "data: ")
		if !isMessage {
			continue
		}
		var message struct {
			problem
			Type, Cursor string
			Finish       bool
			Data         json.RawMessage
		}
		if err := json.Unmarshal([]byte(text), &message); err != nil {
			return err
		}
		switch {
		case message.Type == "error":
			return message.problem
		case message.Type == "gap":
			return problem{Status: http.StatusGone, Detail: "events are missing: " + text}
		case message.Type == "finished":
			return nil
		case message.Type == "" && !message.Finish:
			handle(message.Data)
			*cursor = message.Cursor
		}
	}
}

// A watched body counts each byte as life, so that a large event can take long.
type watched struct {
	body io.Reader
	dead *time.Timer
}

func (w watched) Read(into []byte) (int, error) {
	w.dead.Reset(silence)
	return w.body.Read(into)
}

func main() {
	var err error
	switch {
	case len(os.Args) > 2 && os.Args[1] == "append":
		for i := 2; i < len(os.Args) && err == nil; i++ {
			err = appendEvent(os.Args[i])
		}
	case len(os.Args) == 2 && os.Args[1] == "follow":
		err = follow("earliest", func(data json.RawMessage) { fmt.Println(string(data)) })
	default:
		err = errors.New("usage: orders append JSON... | orders follow")
	}
	if err != nil {
		log.Fatal(err)
	}
}

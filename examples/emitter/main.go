// Emitter is a Goka emitter that sends delivery events to the input of a deployment. It reads one
// event per line, as DELIVERY_ID STATUS [STORE_ID], and uses the current time as the event time:
//
//	echo D-1 DELIVERED S-9 | go run ./examples/emitter -brokers localhost:9092
package main

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/lovoo/goka"

	"deliverystat/codecs"
	"deliverystat/gokaclient"
)

func main() {
	brokers := flag.String("brokers", "localhost:9092", "bootstrap brokers, separated by commas")
	prefix := flag.String("topic-prefix", "", "the --topic-prefix of the deployment")
	flag.Parse()

	config := goka.DefaultConfig() // set TLS and SASL here
	if err := run(os.Stdin, os.Stdout, strings.Split(*brokers, ","), *prefix, gokaclient.EmitterOptions(config)...); err != nil {
		fmt.Fprintln(os.Stderr, "emitter:", err)
		os.Exit(1)
	}
}

func run(in io.Reader, out io.Writer, brokers []string, prefix string, options ...goka.EmitterOption) error {
	topic := goka.Stream(prefix + "delivery-events")
	emitter, err := goka.NewEmitter(brokers, topic, new(codecs.EventCodec), options...)
	if err != nil {
		return err
	}
	var acks acknowledgements
	err = errors.Join(emitLines(in, emitter, &acks), emitter.Finish())
	acks.pending.Wait()
	_, printErr := fmt.Fprintf(out, "emitted %d events to %s\n", acks.count, topic)
	return errors.Join(err, acks.failure, printErr)
}

func emitLines(in io.Reader, emitter *goka.Emitter, acks *acknowledgements) error {
	lines := bufio.NewScanner(in)
	for number := 1; lines.Scan(); number++ {
		words := strings.Fields(lines.Text())
		if len(words) == 0 {
			continue
		}
		if len(words) != 2 && len(words) != 3 {
			return fmt.Errorf("reading line %d: want DELIVERY_ID STATUS [STORE_ID]", number)
		}
		event := &codecs.NativeEvent{DeliveryID: words[0], Status: words[1], OccurredAt: time.Now()}
		if len(words) == 3 {
			event.StoreID = words[2]
		}
		promise, err := emitter.Emit(event.DeliveryID, event) // the key must be the delivery ID
		if err != nil {
			return fmt.Errorf("emitting line %d: %w", number, err)
		}
		acks.await(promise)
	}
	return lines.Err()
}

// acknowledgements collects the results of asynchronous emits. Finish does not report them.
type acknowledgements struct {
	pending sync.WaitGroup
	mu      sync.Mutex
	count   int
	failure error // the first one
}

func (a *acknowledgements) await(promise *goka.Promise) {
	a.pending.Add(1)
	promise.Then(func(err error) {
		defer a.pending.Done()
		a.mu.Lock()
		defer a.mu.Unlock()
		if err == nil {
			a.count++
		} else if a.failure == nil {
			a.failure = err
		}
	})
}

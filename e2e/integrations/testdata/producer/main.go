// Command producer sends the lines of its input, each a key, a tab and a value, with the default settings of a Go client.
//
//	producer sarama|goka BROKER TOPIC
package main

import (
	"bufio"
	"log"
	"os"
	"strings"

	"github.com/IBM/sarama"
	"github.com/lovoo/goka"
	"github.com/lovoo/goka/codec"
)

func main() {
	client, brokers, topic := os.Args[1], strings.Split(os.Args[2], ","), os.Args[3]
	if client == "goka" {
		emitter, err := goka.NewEmitter(brokers, goka.Stream(topic), new(codec.String))
		check(err)
		eachLine(func(key, value string) {
			promise, err := emitter.Emit(key, value)
			check(err)
			promise.Then(check)
		})
		check(emitter.Finish())
		return
	}
	producer, err := sarama.NewAsyncProducer(brokers, nil)
	check(err)
	eachLine(func(key, value string) {
		producer.Input() <- &sarama.ProducerMessage{Topic: topic, Key: sarama.StringEncoder(key), Value: sarama.StringEncoder(value)}
	})
	check(producer.Close())
}

func eachLine(send func(key, value string)) {
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		key, value, _ := strings.Cut(lines.Text(), "\t")
		send(key, value)
	}
	check(lines.Err())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

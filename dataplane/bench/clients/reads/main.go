// Reads records, or serves one recorded reply again and again:
//
//	reads get-records|fan-out|kafka ADDRESS REPLY_FILE SHARDS CONSUMERS RECORDS TRIM_HORIZON|LATEST
//	reads serve ADDRESS REPLY_FILE
//
// It prints a line once all consumers have their positions, and ends when each has RECORDS. Replies are not decoded. The
// first one with records is saved in REPLY_FILE, unless that exists.
package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"leat/dataplane/bench/clients/signed"
)

// AWS allows five calls a second for a shard.
const pollPause = 200 * time.Millisecond

var (
	address, replyFile = os.Args[2], os.Args[3]
	kinesis            = signed.Service{Endpoint: "http://" + address, Name: "kinesis", TargetPrefix: "Kinesis_20131202", JSONVersion: "1.1"}
	saving             sync.Once
)

// A reader returns the number of its next records.
type reader func() int

func main() {
	if os.Args[1] == "serve" {
		serve(signed.Must(os.ReadFile(replyFile)))
	}
	number := func(at int) int { return signed.Must(strconv.Atoi(os.Args[at])) }
	open := map[string]func(consumer, shards int, position string) []reader{
		"get-records": getRecords, "fan-out": fanOut, "kafka": kafka,
	}[os.Args[1]]
	consumers, records := make([][]reader, number(5)), int64(number(6))
	for at := range consumers {
		consumers[at] = open(at, number(4), os.Args[7])
	}
	fmt.Println("reading")
	var complete sync.WaitGroup
	complete.Add(len(consumers))
	for _, readers := range consumers {
		var count atomic.Int64
		for _, next := range readers {
			go func() {
				for count.Load() < records {
					added := int64(next())
					if total := count.Add(added); total-added < records && records <= total {
						complete.Done()
					}
				}
			}()
		}
	}
	time.AfterFunc(10*time.Minute, func() { log.Fatal("records are missing") })
	complete.Wait()
}

func countRecords(reply []byte) int {
	count := bytes.Count(reply, []byte(`"PartitionKey"`))
	if count > 0 {
		saving.Do(func() {
			if _, err := os.Stat(replyFile); err != nil {
				signed.Must(0, os.WriteFile(replyFile, reply, 0o644))
			}
		})
	}
	return count
}

func iteratorIn(reply []byte) string {
	const member = `ShardIterator":"`
	iterator, _, _ := bytes.Cut(reply[bytes.LastIndex(reply, []byte(member))+len(member):], []byte(`"`))
	return string(iterator)
}

func getRecords(_, shards int, position string) (readers []reader) {
	for shard := range shards {
		first := `{"StreamName":"peers","ShardId":"shardId-%012d","ShardIteratorType":"%s"}`
		iterator := iteratorIn(kinesis.Call("GetShardIterator", fmt.Sprintf(first, shard, position)))
		var reply bytes.Buffer
		readers = append(readers, func() int {
			next := time.Now().Add(pollPause)
			response := kinesis.Open("GetRecords", fmt.Sprintf(`{"ShardIterator":"%s"}`, iterator))
			defer response.Body.Close()
			reply.Reset()
			signed.Must(reply.ReadFrom(response.Body))
			iterator = iteratorIn(reply.Bytes())
			count := countRecords(reply.Bytes())
			if count == 0 || position == "LATEST" {
				time.Sleep(time.Until(next))
			}
			return count
		})
	}
	return readers
}

func fanOut(consumer, shards int, position string) (readers []reader) {
	var registered struct{ Consumer struct{ ConsumerARN string } }
	register := `{"StreamARN":"arn:aws:kinesis:us-east-1:000000000000:stream/peers","ConsumerName":"%d-%d"}`
	signed.Must(0, json.Unmarshal(kinesis.Call("RegisterStreamConsumer", fmt.Sprintf(register, os.Getpid(), consumer)), &registered))
	for shard := range shards {
		subscribe := `{"ConsumerARN":"%s","ShardId":"shardId-%012d","StartingPosition":{"Type":"%s"}}`
		events := kinesis.Open("SubscribeToShard", fmt.Sprintf(subscribe, registered.Consumer.ConsumerARN, shard, position)).Body
		var event bytes.Buffer
		readers = append(readers, func() int {
			// An event begins with its length.
			event.Reset()
			signed.Must(io.CopyN(&event, events, 4))
			signed.Must(io.CopyN(&event, events, int64(binary.BigEndian.Uint32(event.Bytes()))-4))
			return countRecords(event.Bytes())
		})
	}
	return readers
}

func kafka(_, _ int, position string) []reader {
	start := kgo.NewOffset().AtStart()
	if position == "LATEST" {
		// The client would look for the end only when it polls.
		start = kgo.NewOffset().AfterMilli(time.Now().UnixMilli())
	}
	client := signed.Must(kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumeTopics("bench"), kgo.ConsumeResetOffset(start)))
	return []reader{func() int {
		fetches := client.PollFetches(context.Background())
		return signed.Must(fetches.NumRecords(), fetches.Err())
	}}
}

func serve(reply []byte) {
	log.Fatal(http.ListenAndServe(address, http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		switch _, operation, _ := strings.Cut(request.Header.Get("X-Amz-Target"), "."); operation {
		case "GetRecords":
			response.Header().Set("Content-Length", strconv.Itoa(len(reply)))
			response.Write(reply)
		case "SubscribeToShard":
			for request.Context().Err() == nil {
				response.Write(reply)
			}
		default:
			response.Header().Set("Content-Length", "20")
			io.WriteString(response, `{"ShardIterator":""}`)
		}
	})))
}

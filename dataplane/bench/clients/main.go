// Writes records to Kafka or NATS, and prints megabytes per second:
//
//	clients kafka|nats ADDRESS COPIES RECORDS SHARDS RECORD_BYTES BATCHES_IN_FLIGHT BATCH_RECORDS
//
// The load is that of leat in peers.py. With four shards, each of the four clients has its own. Only Kafka can have more.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

const clientCount = 4

var (
	shards      = must(strconv.Atoi(os.Args[5]))
	recordBytes = must(strconv.Atoi(os.Args[6]))
	// For each client.
	batchesInFlight = must(strconv.Atoi(os.Args[7])) / clientCount
	batchRecords    = must(strconv.Atoi(os.Args[8]))
)

// A client creates its shards if necessary.
type client interface {
	// write returns when the server has acknowledged a batch of this record. Calls can overlap.
	write(ctx context.Context, record []byte)
	// count returns the number of records in this client's quarter of the shards.
	count(ctx context.Context) int
}

var connectors = map[string]func(ctx context.Context, address string, copies, shard int) client{
	"kafka": connectKafka,
	"nats":  connectNats,
}

func main() {
	log.SetFlags(log.Lshortfile)
	connect, address, copies := connectors[os.Args[1]], os.Args[2], must(strconv.Atoi(os.Args[3]))
	batches := must(strconv.Atoi(os.Args[4])) / batchRecords / clientCount
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	record := make([]byte, recordBytes)
	must(rand.Read(record))

	var clients [clientCount]client
	stored := 0
	for shard := range clients {
		clients[shard] = connect(ctx, address, copies, shard)
		stored -= clients[shard].count(ctx)
	}

	started := time.Now()
	var writers sync.WaitGroup
	for _, client := range clients {
		var sent atomic.Int64
		for range batchesInFlight {
			writers.Go(func() {
				for sent.Add(1) <= int64(batches) {
					client.write(ctx, record)
				}
			})
		}
	}
	writers.Wait()
	seconds := time.Since(started).Seconds()

	for _, client := range clients {
		stored += client.count(ctx)
	}
	if sent := clientCount * batches * batchRecords; stored != sent {
		log.Fatalf("the shards have %d new records, want %d", stored, sent)
	}
	fmt.Println(float64(stored*recordBytes) / seconds / 1e6)
}

// retry repeats a call while the servers start and elect their leaders.
func retry[T any](ctx context.Context, call func() (T, error)) T {
	for {
		value, err := call()
		if err == nil || ctx.Err() != nil {
			return must(value, err)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Output(2, err.Error())
		os.Exit(1)
	}
	return value
}

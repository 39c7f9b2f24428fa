// Writes records of 1 KiB to Kafka or NATS, and prints megabytes per second: clients kafka|nats ADDRESS COPIES RECORDS
//
// The load is that of leat in peers.py: four shards, with a client for each, and eight batches in flight for each client.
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

const (
	shards          = 4
	recordBytes     = 1024
	batchRecords    = 500
	batchesInFlight = 8
)

// A client writes to one shard, which it creates if necessary.
type client interface {
	// write returns when the server has acknowledged a batch of this record. Calls can overlap.
	write(ctx context.Context, record []byte)
	// count returns the number of records in the shard.
	count(ctx context.Context) int
}

var connectors = map[string]func(ctx context.Context, address string, copies, shard int) client{
	"kafka": connectKafka,
	"nats":  connectNats,
}

func main() {
	log.SetFlags(log.Lshortfile)
	connect, address, copies := connectors[os.Args[1]], os.Args[2], must(strconv.Atoi(os.Args[3]))
	batches := must(strconv.Atoi(os.Args[4])) / batchRecords / shards
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	record := make([]byte, recordBytes)
	must(rand.Read(record))

	var clients [shards]client
	var before [shards]int
	for shard := range clients {
		clients[shard] = connect(ctx, address, copies, shard)
		before[shard] = clients[shard].count(ctx)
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

	for shard, client := range clients {
		if stored := client.count(ctx) - before[shard]; stored != batches*batchRecords {
			log.Fatalf("shard %d has %d new records, want %d", shard, stored, batches*batchRecords)
		}
	}
	fmt.Println(float64(shards*batches*batchRecords*recordBytes) / seconds / 1e6)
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

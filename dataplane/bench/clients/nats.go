package main

import (
	"context"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// A shard is a stream of JetStream, because a stream stores one message after the other.
type natsClient struct {
	jetstream.JetStream
	name string
}

func connectNats(ctx context.Context, address string, copies, shard int) client {
	connection := must(jetstream.New(must(nats.Connect(address)),
		jetstream.WithPublishAsyncMaxPending((batchesInFlight+1)*batchRecords),
		jetstream.WithPublishAsyncErrHandler(func(_ jetstream.JetStream, _ *nats.Msg, err error) { must(0, err) })))
	name := fmt.Sprintf("bench-%d", shard)
	config := jetstream.StreamConfig{Name: name, Storage: jetstream.FileStorage, Replicas: copies}
	// A server that starts may not respond. Without a deadline, the library waits for five seconds.
	retry(ctx, func() (jetstream.Stream, error) { return connection.CreateStream(context.Background(), config) })
	return &natsClient{connection, name}
}

func (c *natsClient) write(ctx context.Context, record []byte) {
	var last jetstream.PubAckFuture
	for range batchRecords {
		last = must(c.PublishAsync(c.name, record))
	}
	select {
	case <-last.Ok():
	case <-ctx.Done():
		must(0, ctx.Err())
	}
}

func (c *natsClient) count(ctx context.Context) int {
	return int(must(c.Stream(ctx, c.name)).CachedInfo().State.Msgs)
}

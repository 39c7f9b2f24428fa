package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

const topic = "bench"

// A shard is a partition. The producer is idempotent, which is the default.
type kafkaClient struct {
	*kgo.Client
	partition int32
	batches   sync.Pool
}

// With many partitions, the clients share one producer, which fills its batches better.
var producer *kgo.Client

func connectKafka(ctx context.Context, address string, copies, shard int) client {
	if producer == nil || shards == clientCount {
		producer = newProducer(ctx, address, copies)
	}
	return &kafkaClient{Client: producer, partition: int32(shard)}
}

func newProducer(ctx context.Context, address string, copies int) *kgo.Client {
	const batchRecordsMax, recordOverheadBytes, batchOverheadBytes = 500, 11, 100
	connection := must(kgo.NewClient(
		kgo.SeedBrokers(address),
		kgo.RequiredAcks(kgo.AllISRAcks()),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.ProducerBatchMaxBytes(int32(batchRecordsMax*(recordBytes+recordOverheadBytes)+batchOverheadBytes)),
		kgo.ProducerLinger(5*time.Millisecond),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
	))
	retry(ctx, func() (any, error) {
		_, err := kadm.NewClient(connection).CreateTopic(ctx, int32(shards), int16(copies), nil, topic)
		if errors.Is(err, kerr.TopicAlreadyExists) {
			return nil, nil
		}
		return nil, err
	})
	return connection
}

func (c *kafkaClient) write(ctx context.Context, record []byte) {
	batch, isReused := c.batches.Get().([]*kgo.Record)
	if !isReused {
		for range batchRecords {
			partition := c.partition
			if clientCount < shards {
				partition = rand.Int32N(int32(shards))
			}
			batch = append(batch, &kgo.Record{Topic: topic, Partition: partition, Value: record})
		}
	}
	must(0, c.ProduceSync(ctx, batch...).FirstErr())
	c.batches.Put(batch)
}

func (c *kafkaClient) count(ctx context.Context) int {
	return retry(ctx, func() (int, error) {
		offsets, err := kadm.NewClient(c.Client).ListEndOffsets(ctx, topic)
		records := 0
		for partition := c.partition; partition < int32(shards); partition += clientCount {
			end, _ := offsets.Lookup(topic, partition)
			records += int(end.Offset)
		}
		return records, errors.Join(err, offsets.Error())
	})
}

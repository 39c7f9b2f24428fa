// Writes with the SDK's own retries, and prints each record with its sequence number.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/kinesis"
	"github.com/aws/aws-sdk-go-v2/service/kinesis/types"
)

func main() {
	ctx, name := context.Background(), aws.String("retries")
	client := kinesis.NewFromConfig(must(config.LoadDefaultConfig(ctx)))
	for call := range must(strconv.Atoi(os.Getenv("CALLS"))) {
		var records []types.PutRecordsRequestEntry
		for at := range 5 {
			text := fmt.Sprintf("%d.%d", call/4, at)
			records = append(records, types.PutRecordsRequestEntry{PartitionKey: &text, Data: []byte(text)})
		}
		if call%2 == 0 {
			input := kinesis.PutRecordInput{StreamName: name, PartitionKey: records[0].PartitionKey, Data: records[0].Data}
			fmt.Println(*must(client.PutRecord(ctx, &input)).SequenceNumber, *input.PartitionKey)
			continue
		}
		reply := must(client.PutRecords(ctx, &kinesis.PutRecordsInput{StreamName: name, Records: records}))
		for at, result := range reply.Records {
			fmt.Println(*result.SequenceNumber, *records[at].PartitionKey)
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// The transformation of server.py, from standard input to standard output.
package main

import (
	"bytes"
	"context"
	"io"
	"log"
	"os"

	"github.com/aws/aws-lambda-go/events"
	"github.com/aws/aws-lambda-go/lambda"
)

func transform(event events.KinesisFirehoseEvent) (response events.KinesisFirehoseResponse, _ error) {
	for _, record := range event.Records {
		result := events.KinesisFirehoseTransformedStateOk
		switch string(record.Data) {
		case "drop":
			result = events.KinesisFirehoseTransformedStateDropped
		case "fail":
			result = events.KinesisFirehoseTransformedStateProcessingFailed
		}
		data := bytes.ReplaceAll(record.Data, []byte("tea"), []byte("jam"))
		response.Records = append(response.Records,
			events.KinesisFirehoseResponseRecord{RecordID: record.RecordID, Result: result, Data: data})
	}
	return response, nil
}

func main() {
	event, err := io.ReadAll(os.Stdin)
	if err != nil {
		log.Fatal(err)
	}
	response, err := lambda.NewHandler(transform).Invoke(context.Background(), event)
	if err != nil {
		log.Fatal(err)
	}
	os.Stdout.Write(response)
}

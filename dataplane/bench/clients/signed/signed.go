// Package signed calls AWS services with the key in the environment. Any error ends the program.
package signed

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

var (
	client = http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 1000}, Timeout: 5 * time.Minute}
	signer = v4.NewSigner()
	key    = aws.Credentials{AccessKeyID: os.Getenv("AWS_ACCESS_KEY_ID"), SecretAccessKey: os.Getenv("AWS_SECRET_ACCESS_KEY")}
)

type Service struct{ Endpoint, Name, TargetPrefix, JSONVersion string }

// Open returns the response of a successful call before its body has arrived.
func (service Service) Open(operation, body string) *http.Response {
	request := Must(http.NewRequest("POST", service.Endpoint, strings.NewReader(body)))
	request.Header.Set("Content-Type", "application/x-amz-json-"+service.JSONVersion)
	request.Header.Set("X-Amz-Target", service.TargetPrefix+"."+operation)
	hash := fmt.Sprintf("%x", sha256.Sum256([]byte(body)))
	Must(0, signer.SignHTTP(context.Background(), key, request, hash, service.Name, "us-east-1", time.Now()))
	response := Must(client.Do(request))
	if response.StatusCode != http.StatusOK {
		log.Fatalf("%s: %s", operation, Must(io.ReadAll(response.Body)))
	}
	return response
}

func (service Service) Call(operation, body string) []byte {
	response := service.Open(operation, body)
	defer response.Body.Close()
	// A buffer that grows would take longer than the server needs for a large reply.
	buffer := bytes.NewBuffer(make([]byte, 0, response.ContentLength+bytes.MinRead))
	Must(buffer.ReadFrom(response.Body))
	return buffer.Bytes()
}

func Must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

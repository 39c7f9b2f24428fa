module leat/e2e/clients/functions

go 1.27.0

require github.com/aws/aws-lambda-go v1.55.1

// A TURN server on the loopback address. It accepts credentials that are derived from a shared secret.
//
//	turn SECRET
//
// It prints its port, and runs until its standard input ends.
package main

import (
	"fmt"
	"io"
	"log"
	"net"
	"os"

	"github.com/pion/logging"
	"github.com/pion/turn/v4"
)

func main() {
	socket, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		log.Fatal(err)
	}
	logger := logging.NewDefaultLoggerFactory().NewLogger("turn")
	server, err := turn.NewServer(turn.ServerConfig{
		Realm:       "test",
		AuthHandler: turn.LongTermTURNRESTAuthHandler(os.Args[1], logger),
		PacketConnConfigs: []turn.PacketConnConfig{{
			PacketConn:            socket,
			RelayAddressGenerator: &turn.RelayAddressGeneratorNone{Address: "127.0.0.1"},
		}},
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(socket.LocalAddr().(*net.UDPAddr).Port)
	_, _ = io.Copy(io.Discard, os.Stdin)
	if err := server.Close(); err != nil {
		log.Fatal(err)
	}
}

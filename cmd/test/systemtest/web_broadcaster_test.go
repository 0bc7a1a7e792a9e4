package systemtest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"

	"github.com/coder/websocket"
)

// broadcasterArg makes the test binary run the broadcaster.
const broadcasterArg = "-web-broadcaster"

// broadcaster is the least that a gateway can do, and the yardstick of BenchmarkWebPages. For each POST it writes one
// frame of about 400 bytes to each tab, and it discards what tabs send.
type broadcaster struct {
	mu   sync.Mutex
	tabs []*websocket.Conn
	seq  int
}

// runBroadcasterIfAsked does not return if the process is a broadcaster.
func runBroadcasterIfAsked() {
	if len(os.Args) != 2 || os.Args[1] != broadcasterArg {
		return
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		log.Fatal(err)
	}
	b, mux := &broadcaster{seq: 1}, http.NewServeMux()
	mux.HandleFunc("GET /live", b.serveTab)
	mux.HandleFunc("POST /", b.serveMessage)
	fmt.Printf("ready web=%s\n", listener.Addr())
	log.Fatal(http.Serve(listener, mux))
}

func broadcasterFrame(seq int, text string) []byte {
	row := [3]string{fmt.Sprintf("m%d-0", seq), "", text + strings.Repeat(" ", 350-len(text))}
	frame, _ := json.Marshal(map[string][][3]string{"rows": {row}}) // Strings can always be encoded.
	return frame
}

func (b *broadcaster) serveTab(w http.ResponseWriter, r *http.Request) {
	conn, err := websocket.Accept(w, r, nil)
	if err != nil {
		return
	}
	defer conn.CloseNow()
	b.mu.Lock()
	b.tabs = append(b.tabs, conn)
	b.mu.Unlock()
	for err = conn.Write(context.Background(), websocket.MessageText, broadcasterFrame(1, "")); err == nil; {
		_, _, err = conn.Read(context.Background())
	}
}

func (b *broadcaster) serveMessage(_ http.ResponseWriter, r *http.Request) {
	text, _ := io.ReadAll(r.Body) // A truncated message makes the benchmark time out.
	b.mu.Lock()
	defer b.mu.Unlock()
	b.seq++
	frame := broadcasterFrame(b.seq, string(text))
	for _, conn := range b.tabs {
		conn.Write(context.Background(), websocket.MessageText, frame)
	}
}

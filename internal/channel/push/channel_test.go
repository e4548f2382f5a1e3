package push

import (
	"encoding/json"
	"net/http"
	"strconv"
	"testing"

	"herald/internal/delivery"
	"herald/internal/testing/channeltest"
	"herald/internal/testing/pushtest"
)

func TestChannel(t *testing.T) {
	statuses := map[delivery.Result]int{delivery.Gone: 410, delivery.Refused: 400, delivery.Retry: 429}
	channeltest.Run(t, func(t *testing.T) channeltest.Rig {
		rdb, service := newRedis(t), pushtest.Start(t)
		s := newSender(t, rdb, Options{})
		add := func(userID string) channeltest.Receiver {
			b := service.Subscribe()
			subscribe(t, s, userID, b)
			return channeltest.Receiver{
				Got: func() (list []channeltest.Received) {
					for _, m := range b.Messages() {
						var payload struct{ Notification struct{ Tag string } }
						_ = json.Unmarshal([]byte(m.Payload), &payload) // the test notices a missing tag
						list = append(list, channeltest.Received{Key: payload.Notification.Tag, Body: m.Payload})
					}
					return list
				},
				Respond: func(r delivery.Result) {
					if r == delivery.Sent {
						b.Answer(nil)
						return
					}
					b.Answer(func(w http.ResponseWriter, _ *http.Request) {
						w.Header().Set("Retry-After", strconv.Itoa(int(channeltest.RetryAfter.Seconds())))
						w.WriteHeader(statuses[r])
					})
				},
			}
		}
		return channeltest.Rig{Channel: NewChannel(s.Send, nil), Add: add, Several: true, Break: func() { _ = rdb.Close() }}
	})
}

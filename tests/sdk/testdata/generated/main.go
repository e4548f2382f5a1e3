// This program uses the client that oapi-codegen writes into ./herald. It publishes, and changes only a time zone.
package main

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"os"

	"github.com/oapi-codegen/nullable"

	"generated/herald"
)

func main() {
	ctx := context.Background()

	client, err := herald.NewClientWithResponses(os.Getenv("url"), herald.WithRequestEditorFn(authorize))
	check(err)

	notification := herald.Notification{UserId: nullable.NewNullableWithValue("auth0|5f"), Message: herald.Message{Title: "Order 17 has shipped"}}
	published, err := client.PublishWithResponse(ctx, &herald.PublishParams{IdempotencyKey: new("order-17")}, notification)
	check(err)
	fmt.Println(published.StatusCode(), published.JSON200 != nil && published.JSON200.Ok)

	patch := herald.PreferencesPatch{Timezone: nullable.NewNullableWithValue("Asia/Tokyo")}
	patched, err := client.PatchUserPreferencesWithResponse(ctx, "auth0|5f", patch)
	check(err)
	fmt.Println(patched.StatusCode())
}

func authorize(_ context.Context, r *http.Request) error {
	r.Header.Set("Authorization", "Bearer "+os.Getenv("key"))
	return nil
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

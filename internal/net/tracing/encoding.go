package tracing

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"mime"

	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

const (
	protobufType = "application/x-protobuf"
	jsonType     = "application/json"
)

// encode returns an ExportTraceServiceRequest, and may change the spans. That type's package imports
// gRPC; TracesData has the same fields, and OTLP keeps it so.
func encode(spans []*otlp.ResourceSpans, asJSON, zipped bool) ([]byte, error) {
	marshal := proto.Marshal
	if asJSON {
		idsAsHex(spans)
		marshal = protojson.MarshalOptions{UseEnumNumbers: true}.Marshal
	}
	body, err := marshal(&otlp.TracesData{ResourceSpans: spans})
	if err != nil || !zipped {
		return body, err
	}
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err = w.Write(body)
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}

// idsAsHex makes protojson write ids in hex, as OTLP's JSON requires. It writes bytes in base64, so
// each id becomes the bytes whose base64 is the id's hex. The gateway's spans have no links.
func idsAsHex(spans []*otlp.ResourceSpans) {
	for _, resource := range spans {
		for _, scope := range resource.ScopeSpans {
			for _, s := range scope.Spans {
				for _, id := range []*[]byte{&s.TraceId, &s.SpanId, &s.ParentSpanId} {
					*id, _ = base64.StdEncoding.DecodeString(hex.EncodeToString(*id)) // 16 or 32 digits are valid
				}
			}
		}
	}
}

// rejected returns the partial_success of an ExportTraceServiceResponse as an error, if it has one.
func rejected(contentType string, response []byte) error {
	var spans, why string
	switch kind, _, _ := mime.ParseMediaType(contentType); kind {
	case protobufType:
		const partialSuccess, rejectedSpans, errorMessage = 1, 1, 2
		partial, _ := protowire.ConsumeBytes(field(response, partialSuccess))
		count, _ := protowire.ConsumeVarint(field(partial, rejectedSpans))
		spans = fmt.Sprint(count)
		why, _ = protowire.ConsumeString(field(partial, errorMessage))
	case jsonType:
		var r struct {
			PartialSuccess struct {
				RejectedSpans json.Number
				ErrorMessage  string
			}
		}
		_ = json.Unmarshal(response, &r) // any other body rejects nothing
		spans, why = r.PartialSuccess.RejectedSpans.String(), r.PartialSuccess.ErrorMessage
	}
	spans = cmp.Or(spans, "0")
	if spans == "0" && why == "" {
		return nil
	}
	return fmt.Errorf("the collector rejected %s spans: %.200q", spans, why)
}

// field returns what follows a field's tag in a protobuf message, or nil.
func field(message []byte, number protowire.Number) []byte {
	for {
		found, _, size := protowire.ConsumeField(message)
		if size < 0 {
			return nil
		}
		if found == number {
			_, _, tag := protowire.ConsumeTag(message)
			return message[tag:size]
		}
		message = message[size:]
	}
}

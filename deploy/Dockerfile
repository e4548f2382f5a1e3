# The newest patch of the Go release in go.mod. Build with --pull, or Docker reuses an older one.
# It compiles for other processors without emulating them.
FROM --platform=$BUILDPLATFORM golang:1.27-alpine AS build
RUN mkdir /empty && mkdir -m 1777 /empty/tmp
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
# Go's own time zone rules can be a year old. This step follows COPY, so that each release fetches them anew.
RUN apk add --no-cache --upgrade tzdata
RUN sh scripts/notices.sh >/THIRD_PARTY_NOTICES
ARG VERSION=dev
ARG TARGETOS
ARG TARGETARCH
# GOGC, GOMEMLIMIT and -dwarf=false only make the build cheaper. -s would strip the debug information anyway.
RUN CGO_ENABLED=0 GOGC=400 GOMEMLIMIT=1GiB GOOS=$TARGETOS GOARCH=$TARGETARCH go build -trimpath -gcflags=all=-dwarf=false -buildvcs=false -ldflags="-s -X main.version=${VERSION}" -o /gateway ./cmd/gateway

# With --target data: the program and Valkey, which it runs as its child. The major version is
# fixed, because an older one may be unable to read a newer one's data.
FROM valkey/valkey:9-alpine AS data
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/ca-certificates.crt
COPY --from=build /usr/share/zoneinfo /usr/share/zoneinfo
COPY --from=build /gateway /gateway
COPY --from=build /THIRD_PARTY_NOTICES /THIRD_PARTY_NOTICES
RUN mkdir -m 700 /var/lib/herald && chown 65532:65532 /var/lib/herald
VOLUME /var/lib/herald
# For the commands of docker exec, which bypasses the entry point.
ENV HERALD_DATA=/var/lib/herald
WORKDIR /
USER 65532:65532
EXPOSE 3000
ARG VERSION=dev
LABEL org.opencontainers.image.title=Herald org.opencontainers.image.version=$VERSION org.opencontainers.image.licenses="MIT AND BSD-3-Clause"
# Liveness: a gateway that is loading its data must not be restarted.
HEALTHCHECK --interval=5s --timeout=3s --start-period=10s --retries=3 CMD ["/gateway","healthcheck"]
# As a flag, --data stops a release that lacks it, whatever HERALD_UNKNOWN says.
ENTRYPOINT ["/gateway","--data=/var/lib/herald"]

# The last stage is the default: only the program, its notices, time zone rules, and the certificate authorities for rediss://.
FROM scratch
# An import copies a pipe to /tmp, to validate it before it stores anything.
COPY --from=build /empty/ /
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/ca-certificates.crt
COPY --from=build /usr/share/zoneinfo /usr/share/zoneinfo
COPY --from=build /gateway /gateway
COPY --from=build /THIRD_PARTY_NOTICES /THIRD_PARTY_NOTICES
# Makes the gateway count as public, as if HERALD_LISTEN were set. That setting itself would expose the demo.
ENV container=oci
# A number: without a passwd file the runtime could not see that the user is not root.
USER 65532:65532
EXPOSE 3000
ARG VERSION=dev
LABEL org.opencontainers.image.title=Herald org.opencontainers.image.version=$VERSION org.opencontainers.image.licenses=MIT
# Liveness: a gateway without Redis keeps its connections and must not be restarted.
HEALTHCHECK --interval=5s --timeout=3s --start-period=10s --retries=3 CMD ["/gateway","healthcheck"]
ENTRYPOINT ["/gateway"]

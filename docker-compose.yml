# Three gateways, one Redis, nginx in front of them on port 8080:
#
#   docker compose up --build
#
# The service keys prints an API key, and a command that publishes with it. Or give
# keys: HERALD_API_KEYS=backend:$(openssl rand -hex 24). The dashboards and /metrics
# are on http://127.0.0.1:8081/, 8082 and 8083 of this machine. With the demo, on
# which anyone can log in as anyone, on http://127.0.0.1:8090/ of this machine:
#
#   docker compose --profile demo up --build
#
# To run two more gateways, or put EXTRA_GATEWAYS=2 into .env to keep them:
#
#   docker compose up --detach --scale gateway=2
#
# `docker compose port --index 2 gateway 3001` prints the address of the second one's dashboard.
#
# Each HERALD_… variable that is set where compose runs, or in a file named .env, which
# git ignores, is passed on to the gateways. Put the files that settings name into config/,
# which the gateways see as /etc/herald and read as user and group 65532. VERSION is the
# version that the gateway reports: VERSION=$(git describe --tags --always --dirty)
name: herald

x-settings: &settings
  # Written by: go test ./internal/testing/rules -run Generated -update
  # settings: generated
  HERALD_ADMIN_LOGIN:
  HERALD_ALLOWED_ORIGINS:
  HERALD_AUTH_CONCURRENCY:
  HERALD_AUTH_FORWARD:
  HERALD_AUTH_ROLLING_COOKIES:
  HERALD_AUTH_TTL:
  HERALD_AUTH_URL:
  HERALD_AUTH_USER_PATH:
  HERALD_BROADCAST_BACKLOG:
  HERALD_CHANNELS_FILE:
  HERALD_CONNECT_LIMIT:
  HERALD_CONNECT_RATE:
  HERALD_DATA:
  HERALD_DEMO:
  HERALD_EMAIL_ACCENT:
  HERALD_EMAIL_APP_URL:
  HERALD_EMAIL_AUTHOR_NAMES:
  HERALD_EMAIL_EVENTS_SECRET:
  HERALD_EMAIL_EVENTS_SECRET_FILE:
  HERALD_EMAIL_FROM:
  HERALD_EMAIL_HEADERS:
  HERALD_EMAIL_HEADER_PREFIXES:
  HERALD_EMAIL_LOGO_URL:
  HERALD_EMAIL_RATE:
  HERALD_EMAIL_REPLY_TO:
  HERALD_EMAIL_TEMPLATES:
  HERALD_EVENT_LOOP:
  HERALD_FALLBACK:
  HERALD_FLOOD_LIMIT:
  HERALD_IDEMPOTENCY_TTL:
  HERALD_IGNORED_PARAMETERS:
  HERALD_JANITOR:
  HERALD_JWKS_URL:
  HERALD_JWT_AUDIENCE:
  HERALD_JWT_BACKENDS:
  HERALD_JWT_ISSUER:
  HERALD_JWT_KEYS:
  HERALD_JWT_KEYS_FILE:
  HERALD_JWT_LEEWAY:
  HERALD_JWT_REQUIRE:
  HERALD_JWT_SCOPE_CLAIM:
  HERALD_JWT_USER_CLAIM:
  HERALD_KEY_PREFIX:
  HERALD_KINDS_FILE:
  HERALD_LIVE_LIMIT:
  HERALD_LIVE_PUBLIC:
  HERALD_LOCK_REDIS_URLS:
  HERALD_LOCK_REDIS_URLS_FILE:
  HERALD_LOG_FORMAT:
  HERALD_LOG_LENGTH:
  HERALD_LOG_LEVEL:
  HERALD_LOG_LEVEL_FILE:
  HERALD_LOG_REQUESTS:
  HERALD_LOG_RETENTION:
  HERALD_MAX_CONNECTIONS:
  HERALD_MAX_CONNECTIONS_PER_ADDRESS:
  HERALD_MAX_CONNECTIONS_PER_USER:
  HERALD_MOBILE_APPS_FILE:
  HERALD_OIDC_ISSUER:
  HERALD_PING:
  HERALD_PROXY_PROTOCOL:
  HERALD_PUBLIC_URL:
  HERALD_PUBLISH_LIMIT:
  HERALD_PUSH_HOSTS:
  HERALD_QUIET_SUMMARY:
  HERALD_RECIPIENTS_TIMEOUT:
  HERALD_RECIPIENTS_TOKEN:
  HERALD_RECIPIENTS_TOKEN_FILE:
  HERALD_RECIPIENTS_TTL:
  HERALD_RECIPIENTS_URL:
  HERALD_REDIS_CA:
  HERALD_REDIS_CERT:
  HERALD_REDIS_KEY:
  HERALD_REDIS_SERVER_NAME:
  HERALD_REDIS_TIMEOUT:
  HERALD_REQUIRE_ORIGIN:
  HERALD_ROUTING:
  HERALD_SENDING:
  HERALD_SESSION_CHECK:
  HERALD_SESSION_COOKIE:
  HERALD_SESSION_FORMAT:
  HERALD_SESSION_MAX_AGE:
  HERALD_SESSION_PREFIX:
  HERALD_SESSION_REDIS_CA:
  HERALD_SESSION_REDIS_PASSWORD:
  HERALD_SESSION_REDIS_PASSWORD_FILE:
  HERALD_SESSION_REDIS_URL:
  HERALD_SESSION_REDIS_URL_FILE:
  HERALD_SESSION_SECRETS:
  HERALD_SESSION_SECRETS_FILE:
  HERALD_SESSION_SLIDE:
  HERALD_SESSION_TTL:
  HERALD_SESSION_USER_PATH:
  HERALD_SMTP_CA_FILE:
  HERALD_SMTP_CONNECTIONS:
  HERALD_SMTP_HELO:
  HERALD_SMTP_TLS:
  HERALD_SMTP_TOKEN_FILE:
  HERALD_SMTP_URL:
  HERALD_SMTP_URL_FILE:
  HERALD_STRICT:
  HERALD_TLS_CERT:
  HERALD_TLS_KEY:
  HERALD_TOO_MANY:
  HERALD_UNKNOWN:
  HERALD_USER_CONNECT_LIMIT:
  HERALD_USER_REQUEST_LIMIT:
  HERALD_VAPID_KEY:
  HERALD_VAPID_KEY_FILE:
  HERALD_VAPID_SUBJECT:
  HERALD_WAIT_REPLICAS:
  HERALD_WAIT_TIMEOUT:
  HERALD_WEBHOOK_EVENTS:
  HERALD_WEBHOOK_SECRET:
  HERALD_WEBHOOK_SECRET_FILE:
  HERALD_WEBHOOK_URL:
  HERALD_WORKSPACE_LIMIT:
  REDIS_PASSWORD:
  REDIS_PASSWORD_FILE:
  REDIS_SENTINEL_PASSWORD:
  REDIS_SENTINEL_PASSWORD_FILE:
  REDIS_SENTINEL_USERNAME:
  REDIS_SENTINEL_USERNAME_FILE:
  REDIS_URL_FILE:
  REDIS_USERNAME:
  REDIS_USERNAME_FILE:
  # settings: end

x-environment: &environment
  <<: *settings
  REDIS_URL: ${REDIS_URL-redis://redis:6379}
  HERALD_LISTEN: ":3000"
  HERALD_ADMIN_LISTEN: ":3001"
  HERALD_API_KEYS_FILE: /keys/api-keys   # by the service keys
  # The private networks, from which compose takes its own. nginx is in one. It
  # overwrites what clients claim, and no gateway behind it has a port on the host.
  HERALD_TRUSTED_PROXIES: ${HERALD_TRUSTED_PROXIES:-10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,fc00::/7}
  HERALD_DRAIN_DELAY: ${HERALD_DRAIN_DELAY:-5s}
  HERALD_DRAIN: ${HERALD_DRAIN:-20s}
  HERALD_REBALANCE: ${HERALD_REBALANCE:-on}   # a new or restarted gateway gets its share of the connections
  # Memory of a gateway. Close to it, garbage collection takes up to half of the CPU time.
  GOMEMLIMIT: ${GOMEMLIMIT:-512MiB}

# Each service gets its own image, from one build cache: builds that write the same tag at once can fail.
x-gateway: &gateway
  build:
    context: .
    dockerfile: deploy/Dockerfile
    pull: true   # the newest patch of Go
    args: {VERSION: "${VERSION:-dev}"}
  restart: unless-stopped
  depends_on:
    redis: {condition: service_healthy}
    keys: {condition: service_completed_successfully}
  environment: *environment
  volumes:
    - keys:/keys:ro
    - ./config:/etc/herald:ro   # a directory, so that it may be empty and replaced files are reloaded
    - {type: tmpfs, target: /tmp}   # an import validates a pipe there before it stores anything
  # Longer than HERALD_DRAIN_DELAY and HERALD_DRAIN together: a drain that is cut short drops
  # sockets without a close frame.
  stop_grace_period: 45s
  ulimits:
    nofile: {soft: 262144, hard: 262144}   # one descriptor per socket
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

# nginx sends requests to every container with this alias.
x-behind-nginx: &behind-nginx
  <<: *gateway
  networks:
    default: {aliases: [gateways]}

services:
  # Writes the API keys into a volume: those of HERALD_API_KEYS, or else a random one, which
  # stays the same until the volume is removed.
  keys:
    image: redis:8-alpine   # for its shell
    network_mode: none
    environment:
      HERALD_API_KEYS:
    volumes:
      - keys:/keys
      - {type: tmpfs, target: /data}   # the image's VOLUME, which would become an anonymous one
    entrypoint: ["sh", "-euc"]
    command:
      - |
        cd /keys
        umask 077
        [ -s generated ] || echo "demo:$$(head -c 24 /dev/urandom | od -An -v -tx1 | tr -d ' \n')" >generated
        secret=$$(cut -d: -f2 generated)
        cp generated new
        if [ -n "$${HERALD_API_KEYS:-}" ]; then
          printf '%s\n' "$$HERALD_API_KEYS" | tr , '\n' >new
          secret='(a secret of HERALD_API_KEYS)'
        fi
        chown 65532:65532 new   # the user of the gateways
        mv new api-keys
        cat <<TEXT
        Publish:
          curl -sS http://127.0.0.1:8080/notify -H 'Authorization: Bearer $$secret' \\
            -H 'Content-Type: application/json' -d '{"userId":"alice","message":{"text":"Hello, Alice"}}'
        Dashboard: http://127.0.0.1:8081/
        Demo, with --profile demo: http://127.0.0.1:8090/
        TEXT

  redis:
    image: redis:8-alpine
    restart: unless-stopped
    # noeviction: a full Redis refuses what it cannot store (503) instead of
    # silently dropping sessions and logs. Without maxmemory it never counts as full.
    command:
      - redis-server
      - --appendonly
      - "yes"
      - --appendfsync
      - everysec
      - --maxmemory
      - 512mb
      - --maxmemory-policy
      - noeviction
    volumes: ["redis:/data"]
    healthcheck:
      test: ["CMD", "redis-cli", "-e", "ping"]   # -e: "still loading" is a failure
      interval: 2s
      timeout: 2s
      retries: 30

  # The dashboards' figures and /metrics need no key, so only this machine has their ports.
  gateway1:
    <<: *behind-nginx
    image: herald-gateway
    ports: ["127.0.0.1:8081:3001"]
  gateway2:
    <<: *behind-nginx
    ports: ["127.0.0.1:8082:3001"]
  gateway3:
    <<: *behind-nginx
    ports: ["127.0.0.1:8083:3001"]

  # Any number of further gateways. Docker chooses the ports of their dashboards.
  gateway:
    <<: *behind-nginx
    image: herald-extra-gateway   # the default name is gateway1's
    scale: ${EXTRA_GATEWAYS:-0}
    ports: ["127.0.0.1::3001"]

  # A gateway that is not behind nginx, and serves the demo to this machine.
  demo:
    <<: *gateway
    profiles: [demo]
    environment:
      <<: *environment
      HERALD_DEMO: "on"
      HERALD_TRUSTED_PROXIES: ""   # no proxy is in front of it
      HERALD_REBALANCE: "off"   # no client of the others can move to it
    ports: ["127.0.0.1:8090:3000"]

  nginx:
    image: nginx:1.30-alpine
    restart: unless-stopped
    depends_on:
      gateway1: {condition: service_healthy}
      gateway2: {condition: service_healthy}
      gateway3: {condition: service_healthy}
    ports: ["8080:8080"]
    volumes: ["./deploy/nginx.conf:/etc/nginx/nginx.conf:ro"]
    ulimits:
      nofile: {soft: 262144, hard: 262144}
    # Liveness: without Redis the gateways are not ready, and nginx is no cure.
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:8080/health/live"]
      interval: 5s
      timeout: 3s
      retries: 6

volumes:
  keys:
  redis:

#!/usr/bin/env bash
# Builds the application in test/fixtures/next with each of Next.js's bundlers, and runs the engine from the standalone output alone.
# Usage: check-next.sh FOLDER, where the folder has that application with Sutra installed.
set -euo pipefail
cd "$1"
export NEXT_TELEMETRY_DISABLED=1
shipped="$(mktemp -d)"
server=
trap '[ -z "$server" ] || kill "$server" 2>/dev/null; rm -rf "$shipped"' EXIT

npx sutra create "$shipped/orders" >/dev/null
for bundler in turbopack webpack; do
  rm -rf .next
  npx next build "--$bundler"
  # The output is moved away, so that it cannot reach the application's node_modules.
  mv .next/standalone "$shipped/$bundler"
  port="$(node -e 'const server = net.createServer().listen(0, "127.0.0.1", () => { console.log(`${server.address().port}`); server.close(); })')"
  (cd "$shipped" && exec env HOSTNAME=127.0.0.1 PORT="$port" SUTRA_HTTP_PORT=0 SUTRA_DATA_DIR=memory: SUTRA_LOG_LEVEL=error \
    SUTRA_DEPLOYMENTS_DIR="$shipped/orders" node "$bundler/server.js") &
  server=$!
  until curl -s -o /dev/null "http://127.0.0.1:$port/favicon.ico"; do kill -0 "$server"; sleep 0.2; done
  statuses="$(curl -s --max-time 300 "http://127.0.0.1:$port/order")"
  kill "$server"
  server=
  printf '%s: %s\n' "$bundler" "$statuses"
  [ "$statuses" = '202 202 200' ]
done

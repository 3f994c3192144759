#!/usr/bin/env bash
# Takes a new project through its first week, with the real npm: it grows, gets two mistakes, goes into production, and is upgraded.
# check-install.sh runs this in a folder outside the checkout, in which Sutra is installed.
set -euo pipefail
export npm_config_audit=false npm_config_fund=false npm_config_prefer_offline=true npm_config_ignore_scripts=false
trap 'jobs -p | xargs -r kill; wait' EXIT

# fails_with PATTERN COMMAND...
fails_with() {
  local output
  if output="$("${@:2}" 2>&1)" || ! grep -q "$1" <<<"$output"; then
    printf '%s\n"%s" should have failed with "%s"\n' "$output" "${*:2}" "$1" >&2
    return 1
  fi
}

# Prints the README's block of commands that has these words.
readme_block() { awk -v words="$1" 'BEGIN { RS = "```" } sub(/^sh\n/, "") && index($0, words)' README.md; }

npx sutra create orders --typescript >/dev/null
cd orders
npm install
node "$(dirname "${BASH_SOURCE[0]}")/check-libraries.js" node_modules/sutra-engine

echo '--- A flow and its channels are added. The last npm test shows that the project passes with them.'
cat >>workflow/channels.yaml <<'END'
  - { name: charge, transport: pull }
  - { name: refund, transport: pull }
  - { name: ship, transport: pull }
END
cat >workflow/flows/payment.yaml <<'END'
inputs: {}
steps:
  - try:
      - { call: charge, input: none, compensate: [{ call: refund, input: none }] }
      - { call: charge, input: none, id: fee }
    on-error:
      steps: [compensate: all, fail: NOT_PAID]
END
cat >workflow/flows/sale.yaml <<'END'
steps:
  - try:
      - flow: payment
      - { call: ship, input: none, compensate: [{ call: ship, input: none, id: recall }] }
      - { call: ship, input: none, id: confirm }
    on-error:
      steps: [compensate: all, end: cancelled]
END

fails_with 'missing the following properties.*"charge"' npm test
awk '/^};$/ { for (i = 1; i <= split("charge refund ship", names); i++) print "  " names[i] ": async () => ({})," } 1' src/handlers.ts >../handlers.ts
mv ../handlers.ts src/handlers.ts

# refuses_edit FILE SED-COMMAND PATTERN
refuses_edit() {
  cp "$1" ../original
  sed "$2" ../original >"$1"
  fails_with "$3" npm test
  mv ../original "$1"
}

echo '--- npm test finds a failing scenario, and a lost refund.'
refuses_edit workflow/scenarios/orders.yaml 's/approved: true/approved: false/' '0 passed, 1 failed'
refuses_edit workflow/flows/payment.yaml '/^inputs:/d' UNDO_LEFT_BEHIND

echo "--- The README's commands lead into production, with the project's settings."
export ADMIN_API_KEY="the-admin-key-of-the-first-week-$RANDOM$RANDOM"
sed 's/^  #   /  /' sutra.yaml >../production.yaml
SUTRA_HTTP_PORT=0 node_modules/.bin/sutra serve --config ../production.yaml >../engine.log &
engine=$!
timeout 300 sh -c "until grep -q '^sutra is ready' ../engine.log; do kill -0 $engine || exit 1; sleep 0.2; done"
ENGINE_URL="$(sed -n 's/^sutra is ready at //p' ../engine.log)"
export ENGINE_URL
bash -ec "$(readme_block 'sutra deploy')"
cat >src/order.ts <<'END'
import { client } from './client.ts';

const sent = await client.send('/channels/orders/requests', { id: 'R-1', amount: 120 });
const instance = await client.waitForInstance(sent.instanceId!, { timeout: 'PT2M' });
const result = await client.waitForResult(await client.enqueue('checks', { id: 'R-2', amount: 5000 }));
console.log(instance.status, result.approved);
END
fails_with SUTRA.AUTH node --import tsx src/order.ts
unset ADMIN_API_KEY
bash -c "exec env $(readme_block 'src/worker.ts')" &
worker=$!
ENGINE_API_KEY="$(cat app.key)" node --import tsx src/order.ts | grep -x 'completed false'
for program in "$worker" "$engine"; do
  kill "$program"
  wait "$program"
done

echo '--- A replaced file of Sutra is noticed, and the README installs it.'
tar -xzf vendor/sutra-engine.tgz -C ..
(cd ../package && npm pkg set version=99.0.0)
tar -C .. -c package | gzip -1 >../newer.tgz
cp ../newer.tgz vendor/sutra-engine.tgz
fails_with 'npm install ./vendor/sutra-engine.tgz' npm install
fails_with 'npm install ./vendor/sutra-engine.tgz' npm test
bash -ec "$(readme_block '/path/to/' | sed 's|/path/to/[^ ]*|../newer.tgz|')"
npx sutra --version | grep -x 99.0.0

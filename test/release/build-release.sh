#!/usr/bin/env bash
# Builds release 0.1.0 from the repository's history into .cache/release-0.1.0, unless it is there. rolling.test.ts runs it.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

build=.cache/release-0.1.0
[ ! -f "$build/dist/bin/sutra.js" ] || exit 0
rm -rf "$build" "$build.new"
mkdir -p "$build.new"
git archive aa64cab | tar -x -C "$build.new"
(cd "$build.new" && npm ci --no-audit --no-fund --ignore-scripts=false)
mv "$build.new" "$build"

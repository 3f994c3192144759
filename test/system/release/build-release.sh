#!/usr/bin/env bash
# Builds each release of releases.json from the repository's history into .cache/release-<version>, unless it is there.
# With a number, it builds only that many of the last releases.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."

releases="$(node -p 'require("./releases.json").slice(-process.argv[1]).map((each) => `${each.version} ${each.commit}`).join("\n")' "${1:-0}")"
while read -r version commit; do
  if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
    printf 'this clone lacks commit %s, which is release %s: run `git fetch --unshallow`\n' "$commit" "$version" >&2
    exit 1
  fi
  build=".cache/release-$version"
  [ ! -f "$build/dist/bin/sutra.js" ] || continue
  rm -rf "$build" "$build.new"
  mkdir -p "$build.new"
  git archive "$commit" | tar -x -C "$build.new"
  # An empty embedded database takes ten seconds to make. The build keeps today's if its name has the same version of PGlite.
  if cmp -s {.,"$build.new"}/tools/pack-databases.js && compgen -G 'dist/embedded-database-*.tar.gz' >/dev/null; then
    mkdir "$build.new/dist"
    cp dist/embedded-database-*.tar.gz "$build.new/dist"
  fi
  (cd "$build.new" && npm ci --no-audit --no-fund --ignore-scripts=false </dev/null)
  mv "$build.new" "$build"
done <<<"$releases"

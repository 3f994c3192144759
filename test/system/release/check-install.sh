#!/usr/bin/env bash
# Installs the packed files as users do, into empty folders, compares the libraries with the lock file, and tries examples/subscription.
# It needs a build and the npm registry.
# With SUTRA_TEST_FULL=true it also tries a global install, a new project's first week, the commands of the Dockerfile, the real Jest,
# vitest, tsc and esbuild in test/fixtures/host, Next.js, and an install of the last commit from a git URL.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
project="$PWD"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT

install() { npm install --no-audit --no-fund --prefer-offline --ignore-scripts=false "$@"; }

# has_tested_libraries FOLDER-OF-SUTRA
has_tested_libraries() { node "$project/test/system/release/check-libraries.js" "$1"; }

# at_most KIB FOLDER
at_most() {
  local size
  size="$(du -sk "$2" | cut -f 1)"
  printf '%s has %s KiB\n' "${2#"$work"/}" "$size"
  [ "$size" -le "$1" ] || { printf 'that is more than %s KiB\n' "$1" >&2 && return 1; }
}

# run_example NAME WHAT-TO-INSTALL
run_example() (
  mkdir "$work/$1"
  git ls-files -z examples/subscription | tar -c --null -T - | tar -x --strip-components 2 -C "$work/$1"
  cd "$work/$1"
  npm pkg set "dependencies.sutra-engine=$2"
  install
  has_tested_libraries node_modules/sutra-engine
  npm test
)

# A copy without scripts: npm 10 runs `prepare` despite `--ignore-scripts`, which would rebuild dist/ under running tests.
mkdir "$work/source"
{ git ls-files -z && printf 'dist\0'; } | tar -c --null -T - | tar -x -C "$work/source"
# The development dependencies are there too, as in a checkout. Links save the time of a copy, where the file system allows them.
cp -al node_modules "$work/source" 2>/dev/null || { rm -rf "$work/source/node_modules" && cp -a node_modules "$work/source"; }
(cd "$work/source" && npm pkg delete scripts && npm pack --silent --pack-destination "$work" . ./dist/sutra-worker)

# The limits are 80 MB and 1.5 MB.
mkdir "$work/engine" "$work/worker"
(cd "$work/engine" && npm init -y >/dev/null && install "$work"/sutra-engine-*.tgz)
at_most 78125 "$work/engine/node_modules"
has_tested_libraries "$work/engine/node_modules/sutra-engine"
diff <(echo sutra-engine) <(ls "$work/engine/node_modules")
(cd "$work/worker" && npm init -y >/dev/null && install "$work"/sutra-worker-*.tgz)
at_most 1464 "$work/worker/node_modules"

(cd "$work/worker" && node --input-type=module -e "import { createWorker } from 'sutra-worker';")

run_example packed "file:$(echo "$work"/sutra-engine-*.tgz)"

[ "${SUTRA_TEST_FULL:-}" = true ] || exit 0

# This begins with the tutorial's first steps, which its own test takes without a registry.
(cd "$work/engine" && bash "$project/test/system/release/check-first-week.sh")

# The page on upgrading runs the command from the packed file, and then installs it globally.
(cd "$work" && npx --yes --cache "$work/npx" --package ./sutra-engine-*.tgz sutra db migrate --help | grep -e --dry-run >/dev/null)
(cd "$work" && install --global --prefix "$work/global" ./sutra-engine-*.tgz && global/bin/sutra db migrate --help >/dev/null)
has_tested_libraries "$work/global/lib/node_modules/sutra-engine"

cp -r test/fixtures/host "$work/host"
(
  cd "$work/host"
  install "$work"/sutra-engine-*.tgz "$work"/sutra-worker-*.tgz
  npx sutra create orders >/dev/null
  npx esbuild worker.mjs --bundle --platform=node --outfile=../bundles/worker.cjs
  npx esbuild worker.mjs --bundle --platform=node --format=esm --outfile=../bundles/worker.mjs
  npx esbuild with-engine.mjs --bundle --platform=node --format=esm --external:sutra-engine --outfile=bundled.mjs
  timeout 900 node bundled.mjs 'npm test && node ../bundles/worker.cjs stream && node ../bundles/worker.mjs auto'
)

# No container engine runs here, so the Dockerfile's commands run with other folders in the place of /usr/local and /tmp.
mkdir -p "$work/image/bin"
sed -n '/^RUN /,/[^\\]$/p' examples/hosting/Dockerfile | sed "s|^RUN ||; s|/tmp/|$work/|g; s|/usr/local|$work/image|g" | sh -e
(cd "$work/image" && bin/sutra create orders >/dev/null && bin/sutra simulate orders)
at_most 78125 "$work/image"
has_tested_libraries "$work/image/lib/node_modules/sutra-engine"

cp -r test/fixtures/next "$work/next"
(cd "$work/next" && install "$work"/sutra-engine-*.tgz)
bash test/system/release/check-next.sh "$work/next"

run_example from-git "git+file://$project#$(git rev-parse HEAD)"

#!/usr/bin/env bash
# Installs the async libraries that serve.test.ts tries into .cache/python-libraries. Debian's FastAPI is too old for `lifespan`.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
rm -rf .cache/python-libraries
python3 -m pip install --quiet --disable-pip-version-check --no-warn-conflicts --only-binary :all: --target .cache/python-libraries \
  'asyncpg==0.32.*' 'fastapi==0.170.*' 'gevent==26.*' 'httpx==0.29.*' 'uvicorn==0.58.*'

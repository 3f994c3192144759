#!/usr/bin/env bash
# Installs the database libraries that libraries.test.ts tries into .cache/orms. They are not in package.json, because
# they would add much to every `npm ci`, and only that test needs them.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
mkdir -p .cache/orms
npm install --prefix .cache/orms --no-audit --no-fund --prefer-offline --ignore-scripts \
  drizzle-orm@0.45 kysely@0.28 typeorm@1.1 sequelize@6.37 postgres@4.4 pg@8.23 @prisma/client@7.10 @prisma/adapter-pg@7.10

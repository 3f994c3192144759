# yaml-language-server: $schema=../node_modules/sutra-engine/docs/package.schema.json
labels:
  tenant: acme
  module: subscription
  version: 1.0.0

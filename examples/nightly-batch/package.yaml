edition: 5
strict-conditions: true
stable-keys: true
labels:
  tenant: acme
  module: settlement
  version: 1.0.0

edition: 5
strict-conditions: true
labels:
  tenant: acme
  module: scoring
  version: 1.0.0

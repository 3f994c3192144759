edition: 5
strict-conditions: true
labels:
  tenant: acme
  module: settlement
  version: 1.0.0

edition: 5
strict-conditions: true
labels:
  tenant: acme
  module: broker-orders
  version: 1.0.0

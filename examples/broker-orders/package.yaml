edition: 5
labels:
  tenant: acme
  module: broker-orders
  version: 1.0.0

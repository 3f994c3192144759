labels:
  tenant: acme
  module: broker-orders
  version: 1.0.0

edition: 5
strict-conditions: true
labels:
  tenant: acme
  module: shop
  version: 1.0.0
searchable: [order.orderId]

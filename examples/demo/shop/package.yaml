labels:
  tenant: acme
  module: shop
  version: 1.0.0
searchable: [order.orderId]

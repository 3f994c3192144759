edition: 5
labels:
  tenant: acme
  module: subscription
  version: 1.0.0

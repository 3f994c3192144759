edition: 5
strict-conditions: true
labels:
  tenant: acme
  module: payment
  version: 1.0.0

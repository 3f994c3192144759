edition: 5
strict-conditions: true
labels:
  tenant: acme
  module: payment-message
  version: 1.0.0

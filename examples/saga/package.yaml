edition: 5
strict-conditions: true
labels:
  tenant: acme
  module: checkout
  version: 1.0.0

edition: 5
labels:
  tenant: acme
  module: checkout
  version: 1.0.0

edition: 5
strict-conditions: true
labels:
  tenant: acme
  module: claims
  version: 1.0.0

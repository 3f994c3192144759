edition: 5
labels:
  tenant: acme
  module: settlement
  version: 1.0.0

labels:
  tenant: acme
  module: settlement
  version: 1.0.0

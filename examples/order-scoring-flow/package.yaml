labels:
  tenant: acme
  module: scoring
  version: 1.0.0

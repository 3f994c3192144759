labels:
  tenant: acme
  module: agent
  version: 1.0.0

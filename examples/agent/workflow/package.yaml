edition: 5
strict-conditions: true
labels:
  tenant: acme
  module: agent
  version: 1.0.0

edition: 5
strict-conditions: true
labels:
  tenant: acme
  module: expenses
  version: 1.0.0

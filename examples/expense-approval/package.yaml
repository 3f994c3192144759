edition: 5
labels:
  tenant: acme
  module: expenses
  version: 1.0.0

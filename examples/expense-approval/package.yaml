labels:
  tenant: acme
  module: expenses
  version: 1.0.0

labels:
  tenant: acme
  module: payment
  version: 1.0.0
retention:
  payment: P365D

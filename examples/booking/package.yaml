labels:
  tenant: acme
  module: rentals
  version: 1.0.0

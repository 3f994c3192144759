# The history keeps each step's input and result, also those of the called flows.
audit: true
labels:
  tenant: acme
  module: claims
  version: 1.0.0

edition: 5
strict-conditions: true
stable-keys: true
labels:
  tenant: 'my-tenant'
  module: 'my-package'
  version: '1.0.0'

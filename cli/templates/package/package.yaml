labels:
  tenant: 'my-tenant'
  module: 'my-package'
  version: '1.0.0'

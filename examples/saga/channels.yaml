channels:
  - { name: checkout, transport: http, bind: 'POST /channels/checkout', ack-mode: on-persist }

  # Each step has a worker, and so has the step that undoes it.
  - { name: reserve, transport: pull }
  - { name: release, transport: pull }
  - { name: charge, transport: pull }
  - { name: refund, transport: pull }
  # A parcel cannot be called back. So if it may have left after all, a person decides before the refund.
  - { name: ship, transport: pull, task: { effect: idempotent } }

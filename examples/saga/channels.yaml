channels:
  - { name: checkout, transport: http, bind: 'POST /channels/checkout', ack-mode: on-persist }

  # Each step has a worker, and so has the step that undoes it.
  - { name: reserve, transport: pull }
  - { name: release, transport: pull }
  - { name: charge, transport: pull }
  - { name: refund, transport: pull }
  - { name: ship, transport: pull }

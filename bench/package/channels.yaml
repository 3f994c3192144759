channels:
  - { name: orders, transport: http, bind: 'POST /channels/bench-orders', ack-mode: on-persist }
  - { name: five-orders, transport: http, bind: 'POST /channels/bench-five', ack-mode: on-persist }
  - { name: bench-step, transport: pull }
  - { name: bench-score, transport: pull }

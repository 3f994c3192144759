channels:
  - { name: expenses, transport: http, bind: 'POST /channels/expenses', ack-mode: on-persist }
  - { name: pay, transport: pull }

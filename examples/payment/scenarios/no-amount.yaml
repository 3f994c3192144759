name: an order without an amount never reaches a worker
send: { channel: payments, body: { id: A-2, card: '4242424242424242' } }
expect:
  failure: SUTRA.CORE.TASK_INPUT_INVALID
  not-sent: [charge@1.0.0]

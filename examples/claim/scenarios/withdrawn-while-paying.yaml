name: a payment that succeeds after the withdrawal is recalled
send: { channel: claims, body: { id: C-1, claimant: customer-1, account: A-1, amount: 400 } }
workers:
  reserve: { result: { id: R-1 } }
  book: { result: { id: B-1 } }
  recall: { result: {} }
  unbook: { result: {} }
  release: { result: {} }
  mail: { result: {} }
later:
  - complete: { element: decide, user: adjuster-1, variables: { approved: true } }
  - after: P1D
  - send: { channel: withdrawals, body: { id: C-1 } }
  - answer: { channel: pay, result: { id: P-1 } }
expect:
  status: completed
  variables: { reason: WITHDRAWN }
  sent:
    - { channel: recall, body: { paymentId: P-1 } }
    - { channel: unbook, body: { bookingId: B-1 } }
    - { channel: release, body: { reservationId: R-1 } }

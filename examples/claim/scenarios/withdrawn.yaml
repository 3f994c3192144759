name: a withdrawal undoes the booking of the called flow, and then the reservation
send: { channel: claims, body: { id: C-1, claimant: customer-1, account: A-1, amount: 400 } }
workers:
  reserve: { result: { id: R-1 } }
  book: { result: { id: B-1 } }
  unbook: { result: {} }
  release: { result: {} }
  mail: { result: {} }
later:
  - complete: { element: decide, user: adjuster-1, variables: { approved: true } }
  - send: { channel: withdrawals, body: { id: C-1 } }
expect:
  status: completed
  variables: { reason: WITHDRAWN }
  sent:
    - { channel: unbook, body: { bookingId: B-1 } }
    - { channel: release, body: { reservationId: R-1 } }
  not-sent: [pay]

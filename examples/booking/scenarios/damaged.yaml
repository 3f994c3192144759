name: a manager is reminded of a large claim, and approves it
send:
  {
    channel: bookings,
    body: { id: B-1, sku: digger, until: '2030-01-09T09:00:00Z', deposit: 50000, dayRate: 9000 },
  }
workers:
  reserve: { result: {} }
  authorise: { result: { id: A-1 } }
  assess: { result: { cents: 80000 } }
  mail: { result: {} }
  capture: { result: {} }
  release: { result: {} }
later:
  - send: { channel: deposits, body: { bookingId: B-1 } }
  - send: { channel: returns, body: { bookingId: B-1 } }
  - after: P1D
  - complete: { element: approve-the-claim, user: manager-1, variables: { approved: true } }
expect:
  status: completed
  sent:
    - { channel: mail, body: { to: managers, template: reminder, bookingId: B-1 } }
    - { channel: capture, body: { authId: A-1, cents: 50000 } }

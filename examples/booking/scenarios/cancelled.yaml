name: a cancellation before the pickup undoes the deposit and the reservation
send:
  {
    channel: bookings,
    body: { id: B-1, sku: digger, until: '2030-01-09T09:00:00Z', deposit: 50000, dayRate: 9000 },
  }
workers:
  reserve: { result: {} }
  authorise: { result: { id: A-1 } }
  void: { result: {} }
  release: { result: {} }
later:
  - send: { channel: deposits, body: { bookingId: B-1 } }
  - send: { channel: cancellations, body: { bookingId: B-1 } }
expect:
  status: completed
  path: [call-void, call-release, say-cancelled, end-cancelled]
  sent:
    - { channel: void, body: { authId: A-1 } }

name: messages that come while the card is authorised are taken in their order
send:
  {
    channel: bookings,
    body: { id: B-1, sku: digger, until: '2030-01-09T09:00:00Z', deposit: 50000, dayRate: 9000 },
  }
workers:
  reserve: { result: {} }
later:
  - send: { channel: deposits, body: { bookingId: B-1 }, buffered: true }
  - send: { channel: pickups, body: { bookingId: B-1 }, buffered: true }
  - send: { channel: cancellations, body: { bookingId: B-1 }, buffered: true }
  - answer: { channel: authorise, result: { id: A-1 } }
expect:
  status: running
  path: [confirm, set-isout, too-late]
  not-sent: [void]

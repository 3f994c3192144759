name: a booking whose deposit is not confirmed is undone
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
  - after: PT15M
expect:
  status: completed
  path: [call-void, call-release, end-refused]
  variables: { reason: DEPOSIT_TIMEOUT }

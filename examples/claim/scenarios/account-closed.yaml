name: when the payment fails, accounting is told and the claim is undone
send: { channel: claims, body: { id: C-1, claimant: customer-1, account: A-1, amount: 400 } }
workers:
  reserve: { result: { id: R-1 } }
  book: { result: { id: B-1 } }
  pay: { bpmn-error: { code: ACCOUNT_CLOSED } }
  unbook: { result: {} }
  release: { result: {} }
  mail: { result: {} }
later:
  - complete: { element: decide, user: adjuster-1, variables: { approved: true } }
  - after: P1D
expect:
  status: completed
  variables: { reason: ACCOUNT_CLOSED }
  sent:
    - { channel: mail, body: { to: accounting, bookingId: B-1 } }
    - { channel: unbook, body: { bookingId: B-1 } }
    - { channel: release, body: { reservationId: R-1 } }
  not-sent: [recall]

name: when the second approver says no, the money is released
send: { channel: claims, body: { id: C-1, claimant: customer-1, account: A-1, amount: 90000 } }
workers:
  reserve: { result: { id: R-1 } }
  release: { result: {} }
  mail: { result: {} }
later:
  - complete: { element: decide, user: adjuster-1, variables: { approved: true } }
  - complete: { element: decide, user: adjuster-2, variables: { approved: false } }
expect:
  status: completed
  variables: { reason: REJECTED }
  sent:
    - { channel: release, body: { reservationId: R-1 } }
  not-sent: [book, pay]

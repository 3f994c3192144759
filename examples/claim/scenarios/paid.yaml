name: a large claim is paid after two approvals
send: { channel: claims, body: { id: C-1, claimant: customer-1, account: A-1, amount: 90000 } }
workers:
  reserve: { result: { id: R-1 } }
  book: { result: { id: B-1 } }
  pay: { result: { id: P-1 } }
  mail: { result: {} }
later:
  - complete: { element: decide, user: adjuster-1, variables: { approved: true } }
  - complete: { element: decide, user: adjuster-2, variables: { approved: true } }
  - after: P1D
expect:
  status: completed
  sent:
    - { channel: book, body: { approvers: [adjuster-1, adjuster-2] } }
    - { channel: pay, body: { account: A-1, amount: 90000 } }
    - { channel: mail, body: { template: paid, paymentId: P-1 } }
  not-sent: [release, unbook, recall]

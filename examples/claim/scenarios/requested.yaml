name: an employee asks with the form, and an adjuster approves
start:
  process: claim
  user: erin
  variables: { id: C-1, claimant: erin@example.com, account: A-1, amount: 400 }
workers:
  reserve: { result: { id: R-1 } }
  book: { result: { id: B-1 } }
later:
  - complete: { element: decide, user: adjuster-1, variables: { approved: true } }
expect:
  status: running
  variables: { requester: erin }
  sent:
    - { channel: book, body: { approvers: [adjuster-1] } }

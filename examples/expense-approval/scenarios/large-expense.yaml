name: a large expense is paid after two approvals
send: { channel: expenses, body: { employee: Ada, purpose: a conference, amount: 1800 } }
workers:
  pay: { result: {} }
later:
  - complete: { element: review, user: manager, variables: { approved: true } }
  - complete: { element: audit, variables: { approved: true, costCentre: engineering } }
expect:
  status: completed
  path: [review, audit, end-paid]
  sent:
    - { channel: pay, body: { employee: Ada, amount: 1800, approvedBy: manager } }

name: a small expense needs only the manager
send: { channel: expenses, body: { employee: Ada, purpose: a book, amount: 40 } }
workers:
  pay: { result: {} }
later:
  - complete: { element: review, variables: { approved: true } }
expect:
  status: completed
  path: [review, end-paid]

name: a rejected expense is not paid
send: { channel: expenses, body: { employee: Ada, purpose: a dinner, amount: 90 } }
later:
  - complete: { element: review, variables: { approved: false, reason: It was private. } }
expect:
  status: completed
  path: [review, end-rejected]
  not-sent: [pay]

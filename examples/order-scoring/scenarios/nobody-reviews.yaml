name: an order that nobody reviews expires

send:
  channel: orders
  body: { orderId: C-3, amount: 9900, country: FR }

workers:
  # The first worker fails; the task comes back after the delay of the channel's retry.
  score-request:
    - { failure: the score service is down }
    - { result: { score: 12 } }

later:
  - after: PT5S
  - after: PT3S

expect:
  status: completed
  path: [score, decide, await-review, review-late, expired]
  not-passed: [approved, rejected]

name: the adjusters are reminded after two days
send: { channel: claims, body: { id: C-1, claimant: customer-1, account: A-1, amount: 400 } }
workers:
  reserve: { result: { id: R-1 } }
  mail: { result: {} }
later:
  - after: P2D
expect:
  status: running
  sent:
    - { channel: mail, body: { to: adjusters, template: reminder, claimId: C-1 } }

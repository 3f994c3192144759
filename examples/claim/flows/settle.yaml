# Books a claim, and pays it a day later. The caller decides when these steps are undone.
name: Settle a claim
inputs:
  claim: urn:claim
  approvers: list<string>
result: { paymentId: =payment.id }
steps:
  - call: book
    input: { claimId: =claim.id, amount: =claim.amount, approvers: =approvers }
    output: booking
    compensate:
      - call: unbook
        input: { bookingId: =booking.id }
  - wait: { timer: P1D }
    name: Payment follows in a day
  - try:
      - call: pay
        input: { account: =claim.account, amount: =claim.amount }
        output: payment
        compensate:
          - call: recall
            input: { paymentId: =payment.id }
    on-error:
      steps:
        - call: mail
          id: tell-accounting
          input: { to: ="accounting", template: ="unpaid", bookingId: =booking.id }
        - rethrow

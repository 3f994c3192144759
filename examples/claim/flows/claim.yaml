# Reserves the money for a claim, has it approved, and pays. `sutra simulate examples/claim` runs its tests.
name: Insurance claim
steps:
  - start: claims
    variable: claim
    # A claim comes as a message, or from an employee who fills in this form.
    form: claim
    candidate-groups: employees
    started-by: requester
    dedup-key: =claim.id
    alias: { claimId: { expression: =claim.id, unique: true } }
  - id: handling
    try:
      # The claim can be withdrawn until it is paid. The employee sees the names of the steps at which it waits.
      - parallel:
          any:
            - - call: reserve
                name: Reserve the money
                input: { claimId: =claim.id, amount: =claim.amount }
                output: reservation
                compensate:
                  - call: release
                    input: { reservationId: =reservation.id }
              - flow: approve
                input: { claim: =claim, requester: =requester }
                output: approval
              - flow: settle
                input: { claim: =claim, approvers: =approval.approvers }
                output: settlement
            - - wait: withdrawals
                name: Can be withdrawn
                variable: withdrawal
                alias: { claimId: =withdrawal.id }
              - fail: WITHDRAWN
    on-error:
      code-variable: reason
      steps:
        # This also undoes the steps of settle.yaml, however far that has come.
        - compensate: all
        - call: mail
          id: tell-closed
          input: { to: =claim.claimant, template: ="closed", reason: =reason }
        - end: closed
  - call: mail
    id: tell-paid
    input: { to: =claim.claimant, template: ="paid", paymentId: =settlement.paymentId }
  - end: paid

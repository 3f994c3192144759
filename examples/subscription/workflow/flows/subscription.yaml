# yaml-language-server: $schema=../../node_modules/sutra-engine/docs/flow.schema.json
name: Subscription
steps:
  - start: signups
    variable: signup
    dedup-key: =signup.id
    alias: { subscription: { expression: =signup.id, unique: true } }

  # The first branch to finish cancels the other. So a cancellation withdraws whatever is open:
  # the approval, the next month's timer, or a charge that waits for its retry.
  - id: subscribed
    parallel:
      any:
        - - wait: cancellations
            variable: cancellation
            alias: { subscription: =cancellation.id }
          - { id: cancelled, set: { outcome: ="cancelled" } }

        - - id: billing
            try:
              - id: large
                choose:
                  - when: =signup.cents > 50000
                    steps:
                      - id: approval
                        try:
                          - id: approve
                            user-task: Approve the plan
                            candidate-groups: sales
                            form: approve
                        on-timeout:
                          every: R3/P2D
                          continue: true
                          steps:
                            - id: remind
                              call: mail
                              input:
                                to: ="sales@example.com"
                                template: ="reminder"
                                subscription: =signup.id
                      - id: verdict
                        choose:
                          - when: =not(approved)
                            steps:
                              - fail: REJECTED

              - { id: begin, set: { since: =now(), paidMonths: 0 } }
              - id: monthly
                repeat: { while: =true }
                steps:
                  - call: charge
                    input: { subscription: =signup.id, month: =paidMonths + 1, cents: =signup.cents }
                    output: payment
                  - { id: count, set: { paidMonths: =paidMonths + 1 } }
                  # Counted from the first day, so that neither retries nor short months move the billing date.
                  - id: next-month
                    wait: { timer: { at: =since + duration("P1M") * paidMonths } }
            on-error:
              - code: REJECTED
                steps:
                  - { id: reject, set: { outcome: ="rejected" } }
              - code: CARD_DECLINED
                steps:
                  - { id: lapse, set: { outcome: ="declined" } }

  - id: goodbye
    call: mail
    input: { to: =signup.email, template: =outcome, subscription: =signup.id }

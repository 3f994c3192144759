# The process of examples/order-scoring, read from top to bottom.
name: Score an order
steps:
  - start: orders
    id: order-received
    name: Order received
    variable: order
    alias: { orderId: =order.orderId }

  - call: score-request
    id: score
    name: Score the order
    input:
      orderId: =order.orderId
      amount: =order.amount
      country: =order.country
    merge: true # each property of the result becomes a variable, as in BPMN
    timeout: PT1H

  - choose:
      - when: =score >= 50
        name: 'yes'
      - else:
          - wait:
              - channel: reviews
                id: review
                name: Review received
                variable: review
                alias: { orderId: =review.orderId }
                steps:
                  - choose:
                      - when: =review.approve = true
                        name: 'yes'
                      - else:
                          - end: Order rejected
                            id: rejected
                    id: reviewed
                    name: Review positive?
              - timer: PT3S
                id: review-late
                name: Nobody reviewed
                steps:
                  - end: Order expired
                    id: expired
            id: await-review
            name: Wait for a review
    id: decide
    name: Score high enough?

  - end: Order approved
    id: approved

# Reserves stock, charges the card and ships. If a step fails, the finished steps are undone, last first.
name: Order saga
steps:
  - start: checkout
    variable: order
  - id: saga
    try:
      - call: reserve
        input: { orderId: =order.id }
        output: reservation
        compensate:
          - call: release
            input: { reservationId: =reservation.id }
      - call: charge
        input: { orderId: =order.id, amount: =order.amount }
        output: payment
        compensate:
          - call: refund
            input: { paymentId: =payment.id }
      - call: ship
        input: { orderId: =order.id }
        timeout: P2D
    on-error:
      code-variable: reason
      steps:
        - compensate: all
        - end: cancelled
  - end: shipped

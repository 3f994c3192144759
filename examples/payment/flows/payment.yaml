# Charges the card and reserves the stock at the same time, then ships.
name: Payment
steps:
  - start: payments
    variable: order
    dedup-key: =order.id
  - parallel:
      - - call: charge@1.0.0
          id: charge
          input: { orderId: =order.id, amount: =order.amount }
          output: payment
      - - call: reserve@1.0.0
          id: reserve
          input: { orderId: =order.id }
          output: reservation
  - call: ship
    input: { orderId: =order.id, paymentId: =payment.id }
  - end: shipped

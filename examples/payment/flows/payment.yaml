# Charges the card and reserves the stock at the same time, then ships.
name: Payment
variables:
  # No reader sees a field of this name, such as `order.card`.
  card: { sensitive: true }
  # The charge is given the card, so its answer is hidden, apart from these fields.
  payment: { shows: [id, status] }
steps:
  - start: payments
    variable: order
    dedup-key: =order.id
  - parallel:
      - - call: charge@1.0.0
          id: charge
          input: { orderId: =order.id, amount: =order.amount, card: =order.card }
          output: payment
      - - call: reserve@1.0.0
          id: reserve
          input: { orderId: =order.id }
          output: reservation
  - call: ship
    input: { orderId: =order.id, paymentId: =payment.id }
  - end: shipped

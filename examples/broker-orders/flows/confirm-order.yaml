name: Confirm an order
steps:
  - start: orders
    name: Order received
    variable: order

  - call: stock
    name: Reserve the item
    input: { item: =order.item }
    output: reservation
    timeout: PT5M

  - send: confirmations
    name: Confirm
    body: '={orderId: order.id, reservationId: reservation.id}'

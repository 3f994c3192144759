name: an order is confirmed with its reservation
send: { channel: orders, body: { id: A-1, item: lamp } }
workers:
  stock: { result: { id: R-7 } }
expect:
  status: completed
  sent:
    - { channel: stock, body: { item: lamp } }
    - { channel: confirmations, body: { orderId: A-1, reservationId: R-7 } }

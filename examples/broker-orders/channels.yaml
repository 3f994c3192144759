# Needs a RabbitMQ on this machine, and `npm install amqplib@2` beside the engine. See docs/reference/transports.md.
channels:
  - name: orders
    transport: rabbitmq
    direction: inbound
    bind: amqp://127.0.0.1:5672
    queue: acme.orders

  # Requests go to this queue, and answers come back on acme.stock.replies.
  # With `transport: pull` and no other key, workers would do this work for the same flow.
  - name: stock
    transport: rabbitmq
    direction: both
    bind: amqp://127.0.0.1:5672
    queue: acme.stock

  - name: confirmations
    transport: rabbitmq
    direction: outbound
    bind: amqp://127.0.0.1:5672
    queue: acme.confirmations

channels:
  # Orders come in over HTTP. The answer is sent as soon as the order is stored.
  - name: orders
    transport: http
    bind: 'POST /channels/orders'
    ack-mode: on-persist

  # Work that workers pull: fetch, lock, score, complete.
  - name: score-request
    transport: pull
    task:
      lock-duration: PT30S
      retry: { attempts: 3, delay: PT5S } # each further delay is twice as long

  # A person's decision about an order whose score was low.
  - name: reviews
    transport: http
    bind: 'POST /channels/reviews'
    ack-mode: on-persist

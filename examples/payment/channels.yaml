channels:
  - { name: payments, transport: http, bind: 'POST /channels/payments', ack-mode: on-persist }

  # Charging twice would be worse than waiting for a person.
  - name: charge@1.0.0
    transport: pull
    codec: urn:charge-result
    task:
      input: urn:charge-request
      effect: once
      timeout: PT3M
      bad-result: terminal
      on-terminal: suspend

  # The warehouse deduplicates by the idempotency key, so this one may be repeated.
  - name: reserve@1.0.0
    transport: pull
    task: { effect: idempotent, timeout: PT1M, retry: aggressive }

  # The payment's id came from the card, so errors would be hidden. The shipper cannot look the card up.
  - { name: ship, transport: pull, sensitive: false }

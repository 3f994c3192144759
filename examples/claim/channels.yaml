channels:
  - { name: claims, transport: http, bind: POST /channels/claims, codec: urn:claim, ack-mode: on-persist }
  - name: withdrawals
    transport: http
    bind: POST /channels/withdrawals
    codec: urn:withdrawal
    ack-mode: on-persist

  # Each step that moves money is followed by the one that undoes it.
  - { name: reserve, transport: pull, codec: urn:receipt }
  - { name: release, transport: pull }
  - { name: book, transport: pull, codec: urn:receipt }
  - { name: unbook, transport: pull }
  - { name: pay, transport: pull, codec: urn:receipt, task: { errors: [ACCOUNT_CLOSED] } }
  - { name: recall, transport: pull }

  # A withdrawal may cancel a mail. Whether that was sent all the same does not matter.
  - { name: mail, transport: pull, task: { effect: harmless } }

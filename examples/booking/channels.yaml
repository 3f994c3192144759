channels:
  # The senders of these three wait for the flow's reply.
  - { name: bookings, transport: http, bind: POST /channels/bookings, codec: urn:booking }
  - { name: extensions, transport: http, bind: POST /channels/extensions, codec: urn:extension }
  - { name: cancellations, transport: http, bind: POST /channels/cancellations, codec: urn:notice }

  # No channel needs a buffer: a message that comes before its wait opens is queued for its booking.
  - {
      name: deposits,
      transport: http,
      bind: POST /channels/deposits,
      codec: urn:notice,
      ack-mode: on-persist,
    }
  - { name: pickups, transport: http, bind: POST /channels/pickups, codec: urn:notice, ack-mode: on-persist }
  - { name: returns, transport: http, bind: POST /channels/returns, codec: urn:notice, ack-mode: on-persist }

  - { name: reserve, transport: pull, task: { errors: [OUT_OF_STOCK] } }
  - { name: release, transport: pull }
  - { name: authorise, transport: pull, task: { errors: [CARD_DECLINED] } }
  - { name: void, transport: pull }
  - { name: charge, transport: pull }
  - { name: assess, transport: pull }
  - { name: capture, transport: pull }
  - { name: mail, transport: pull, task: { effect: harmless } }

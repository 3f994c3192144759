# The hire of a machine, which its customer can extend or cancel. `sutra simulate examples/booking` runs its tests.
name: Rental booking
steps:
  - start: bookings
    variable: booking
    alias: { bookingId: { expression: =booking.id, unique: true } }
  - set: { until: =booking.until, nextFee: =date and time(booking.until), fees: 0, isOut: false }

  - id: confirming
    try:
      - call: reserve
        input: { bookingId: =booking.id, sku: =booking.sku, until: =until }
        compensate:
          - { call: release, input: { bookingId: =booking.id } }
      - call: authorise
        input: { bookingId: =booking.id, cents: =booking.deposit }
        output: auth
        compensate:
          - { call: void, input: { authId: =auth.id } }
      # The bank's confirmation may come before the result of the call.
      - wait:
          - channel: deposits
            variable: deposit
            alias: { bookingId: =deposit.bookingId }
          - timer: PT15M
            steps: [fail: DEPOSIT_TIMEOUT]
    on-error:
      code-variable: reason
      steps:
        - compensate: all
        - { id: refuse, reply: '={accepted: false, reason: reason}' }
        - end: refused
  - { id: confirm, reply: '={accepted: true}' }

  # Until the machine is back, one handler runs at a time, in the order of the messages and of the timer.
  - id: hire
    try:
      - wait: returns
        variable: returned
        alias: { bookingId: =returned.bookingId }
    on-message:
      - channel: pickups
        variable: pickup
        alias: { bookingId: =pickup.bookingId }
        continue: true
        steps:
          - set: { isOut: true }
      - channel: cancellations
        variable: cancellation
        alias: { bookingId: =cancellation.bookingId }
        continue: true
        steps:
          - choose:
              - when: =not(isOut)
                steps:
                  - { id: undo-booking, compensate: all }
                  - { id: say-cancelled, reply: '={cancelled: true}' }
                  - end: cancelled
          - { id: too-late, reply: '={cancelled: false}' }
      - channel: extensions
        variable: extension
        alias: { bookingId: =extension.bookingId }
        continue: true
        steps:
          - id: extending
            try:
              - call: reserve
                id: reserve-longer
                input: { bookingId: =booking.id, sku: =booking.sku, until: =extension.until }
              - id: extend
                # An earlier date must not take the next fee back to a day that has been charged.
                set: { until: =extension.until, nextFee: '=max(nextFee, date and time(extension.until))' }
              - { id: say-extended, reply: '={extended: true, until: until}' }
            on-error:
              code: OUT_OF_STOCK
              steps:
                - { id: say-not-extended, reply: '={extended: false, until: until}' }
    # The timer follows nextFee, which an extension and each fee move.
    on-timeout:
      at: =nextFee
      continue: true
      steps:
        - call: charge
          input: { bookingId: =booking.id, cents: =booking.dayRate }
        - { id: add-fee, set: { fees: =fees + booking.dayRate, nextFee: =nextFee + @"P1D" } }

  - call: assess
    input: { bookingId: =booking.id, sku: =booking.sku }
    output: damage
  - id: needs-approval
    choose:
      - when: =damage.cents > 20000
        steps:
          - id: approval
            try:
              - user-task: Approve the claim
                candidate-groups: managers
                form: claim
                output: verdict
            on-timeout:
              every: 0 9 * * MON-FRI Europe/Berlin
              continue: true
              steps:
                - call: mail
                  input: { to: ="managers", template: ="reminder", bookingId: =booking.id }
  - id: keeps-deposit
    choose:
      - when: =damage.cents > 0 and (damage.cents <= 20000 or verdict.approved)
        steps:
          - call: capture
            input: { authId: =auth.id, cents: '=min(damage.cents, booking.deposit)' }
      - else:
          - { id: release-deposit, call: void, input: { authId: =auth.id } }
  - { id: restock, call: release, input: { bookingId: =booking.id } }
  - end: closed

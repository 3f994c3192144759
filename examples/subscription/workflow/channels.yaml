# yaml-language-server: $schema=../node_modules/sutra-engine/docs/channels.schema.json
channels:
  # The shop's webhooks.
  - name: signups
    transport: http
    bind: POST /webhooks/signups
    auth: { kind: bearer, reference: 'env:WEBHOOK_TOKEN' }
    codec: urn:signup
    ack-mode: on-persist
  - name: cancellations
    transport: http
    bind: POST /webhooks/cancellations
    auth: { kind: bearer, reference: 'env:WEBHOOK_TOKEN' }
    codec: urn:cancellation
    ack-mode: on-persist

  # The bank knows a repeated charge by its idempotency key, so a charge may be retried.
  - name: charge
    transport: pull
    codec: urn:payment
    task:
      input: urn:charge
      effect: idempotent
      errors: [CARD_DECLINED]
      retry: { attempts: 5, delay: PT5M, max-delay: PT1H }

  # A cancellation may withdraw a reminder. Whether that was sent all the same does not matter.
  - name: mail
    transport: pull
    task:
      input: urn:mail
      effect: harmless

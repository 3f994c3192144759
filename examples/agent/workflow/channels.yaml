channels:
  - name: chats
    transport: http
    bind: POST /channels/chats
    codec: urn:message
    ack-mode: on-persist
  # A message that comes while the agent still works is kept until the flow waits for it.
  - name: follow-ups
    transport: http
    bind: POST /channels/follow-ups
    codec: urn:message
    ack-mode: on-persist
    buffer: PT1H
    dead-letters: true

  - name: think
    transport: pull
    codec: urn:reply
    task:
      input: urn:conversation
      retry: { attempts: 3, delay: PT1S }

  # Each tool is a channel, with its own schema and its own rules for repeating it.
  - name: find-order
    transport: pull
    codec: urn:tool-result
    task:
      input: urn:find-order
      effect: idempotent
  - name: refund
    transport: pull
    codec: urn:tool-result
    task:
      input: urn:refund
      effect: once

channels:
  # Requests come in over HTTP. The answer is sent as soon as the request is stored.
  - name: requests
    transport: http
    bind: POST /channels/my-package/requests
    codec: urn:request # every body is checked against schemas/request/
    ack-mode: on-persist

  # Work that workers pull: fetch and lock, work, complete.
  - name: checks
    transport: pull
    task:
      lock-duration: PT30S
      retry: { attempts: 3, delay: PT3S } # each further delay is twice as long

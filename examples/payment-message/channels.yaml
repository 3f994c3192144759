channels:
  # The sender gets the status report as the answer to its request.
  - name: transfers
    transport: http
    bind: POST /channels/transfers
    codec: urn:pain001
    dedup-key: payload.CstmrCdtTrfInitn.GrpHdr.MsgId

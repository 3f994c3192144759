# Settles all accounts every night at 02:00 in Berlin, in summer and in winter.
name: Settle accounts
steps:
  - start: { timer: 0 2 * * * Europe/Berlin }
  - set: { startedAt: =now() }
  - call: list-accounts
    input: { until: =startedAt }
    output: batch
  - id: settle-all
    try:
      - for-each: account
        in: =batch.accounts
        at-once: 20
        steps:
          - call: settle
            input: { account: =account, until: =startedAt }
    # The batch should be done before the offices open. Until it is, raise an alert every morning.
    on-timeout:
      every: 0 6 * * * Europe/Berlin
      continue: true
      steps:
        - send: alerts
          body: '={ problem: "settlement is still running", startedAt: startedAt }'
  - end: settled

name: Credit transfer
steps:
  - start: transfers
    validators: [totals.dmn]
    on-validation: route
    redactors: [accounts]

  - choose:
      - when: =validation.outcome = "FATAL"
        steps:
          - id: refuse
            set:
              status: ="RJCT"
              # FF01 is the code of ISO 20022 for a file in the wrong format.
              reason: =if validation.tier = "structural" then "FF01" else validation.firstReasonCode
      - else:
          - decide: approval
            input:
              total: =payload.CstmrCdtTrfInitn.GrpHdr.CtrlSum
            output: status

  - render: status-report.xml.hbs
    reply: true

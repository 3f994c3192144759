name: a control sum that differs from the transfers is rejected
send:
  channel: transfers
  content-type: application/xml
  text: |
    <Document xmlns="urn:iso:std:iso:20022:tech:xsd:pain.001.001.03">
      <CstmrCdtTrfInitn>
        <GrpHdr>
          <MsgId>M-1</MsgId><CreDtTm>2030-01-07T08:55:00Z</CreDtTm><NbOfTxs>1</NbOfTxs><CtrlSum>1200</CtrlSum>
          <InitgPty><Nm>Acme</Nm></InitgPty>
        </GrpHdr>
        <PmtInf>
          <PmtInfId>P-1</PmtInfId><PmtMtd>TRF</PmtMtd><ReqdExctnDt>2030-01-08</ReqdExctnDt>
          <Dbtr><Nm>Acme</Nm></Dbtr>
          <DbtrAcct><Id><IBAN>DE00123456780000000001</IBAN></Id></DbtrAcct>
          <DbtrAgt><FinInstnId><BIC>ACMEDEFF</BIC></FinInstnId></DbtrAgt>
          <CdtTrfTxInf>
            <PmtId><EndToEndId>INV-7</EndToEndId></PmtId>
            <Amt><InstdAmt Ccy="EUR">1250.50</InstdAmt></Amt>
            <Cdtr><Nm>Bolts &amp; Nuts</Nm></Cdtr>
            <CdtrAcct><Id><IBAN>NL00BANK0000000002</IBAN></Id></CdtrAcct>
          </CdtTrfTxInf>
        </PmtInf>
      </CstmrCdtTrfInitn>
    </Document>
expect:
  status: completed
  variables: { status: RJCT, reason: AM10 }
  reply: { status: 200 }

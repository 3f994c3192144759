# Asks one adjuster, and reminds the group every two days.
name: Review a claim
inputs:
  claim: urn:claim
  mayNotApprove: list<string>
result: { approved: =verdict.approved, reviewer: =reviewer }
steps:
  - try:
      - user-task: Decide the claim
        id: decide
        candidate-groups: adjusters
        excluded-users: =mayNotApprove
        form: verdict
        output: verdict
        completed-by: reviewer
    on-timeout:
      every: R5/P2D
      continue: true
      steps:
        - send: mail
          id: remind
          body: '={to: "adjusters", template: "reminder", claimId: claim.id}'

# A large claim needs two different approvers. Nobody approves their own claim.
name: Approve a claim
inputs:
  claim: urn:claim
result: { approvers: =approvers }
steps:
  - set: { approvers: '=[]' }
  - repeat: { until: '=count(approvers) = (if claim.amount > 10000 then 2 else 1)', at-most: 2 }
    steps:
      - flow: review
        input: { claim: =claim, excluded: '=append(approvers, claim.claimant)' }
        output: review
      - choose:
          - when: =not(review.approved)
            steps:
              - fail: REJECTED
      - id: add-approver
        set: { approvers: '=append(approvers, review.reviewer)' }

# A large claim needs two different approvers. Nobody approves their own claim.
name: Approve a claim
inputs:
  claim: urn:claim
  requester: { type: string, optional: true }
result: { approvers: =approvers }
steps:
  - set: { approvers: '=[]' }
  - repeat: { until: '=count(approvers) = (if claim.amount > 10000 then 2 else 1)', at-most: 2 }
    steps:
      - flow: review
        input:
          claim: =claim
          # A claim that came as a message has no requester.
          mayNotApprove: '=append(approvers, claim.claimant, requester)[item != null]'
        output: review
      - choose:
          - when: =not(review.approved)
            steps:
              - fail: REJECTED
      - id: add-approver
        set: { approvers: '=append(approvers, review.reviewer)' }

# A manager reviews each expense, and finance checks the large ones too. A worker pays what was approved.
name: Expense approval
steps:
  - start: expenses
    variable: expense
  - id: review
    user-task: Review the expense
    title: '="Review " + expense.purpose + " for " + expense.employee'
    candidate-groups: managers
    due: P2D
    priority: =if expense.amount > 1000 then 80 else 50
    form: review
    completed-by: reviewer
  - id: large
    choose:
      - when: =approved and expense.amount > 1000
        steps:
          - id: audit
            user-task: Check the receipt
            description: Compare the amount with the receipt, and name the cost centre.
            candidate-groups: finance
            due: P5D
            form: audit
  - id: verdict
    choose:
      - when: =not(approved)
        steps:
          - end: rejected
  - call: pay
    input: { employee: =expense.employee, amount: =expense.amount, approvedBy: =reviewer }
  - end: paid

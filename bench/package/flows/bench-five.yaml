steps:
  - start: five-orders
    variable: order
  - call: bench-step
    id: step-1
    input: { order: =order }
    output: outcome1
    timeout: PT10M
  - call: bench-step
    id: step-2
    input: { order: =order }
    output: outcome2
    timeout: PT10M
  - call: bench-step
    id: step-3
    input: { order: =order }
    output: outcome3
    timeout: PT10M
  - call: bench-step
    id: step-4
    input: { order: =order }
    output: outcome4
    timeout: PT10M
  - call: bench-step
    id: step-5
    input: { order: =order }
    output: outcome5
    timeout: PT10M

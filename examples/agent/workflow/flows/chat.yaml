# yaml-language-server: $schema=../../node_modules/sutra-engine/docs/flow.schema.json
name: Support chat
steps:
  - start: chats
    variable: message
    alias: { chat: { expression: =message.chatId, unique: true } }
  - { id: begin, set: { messages: '=[]' } }

  - id: conversation
    repeat: { until: =count(messages) >= 100 }
    steps:
      - id: add-question
        set: { messages: '=append(messages, {role: "user", text: message.text})' }

      - id: budget
        try:
          # The model picks tools until it has an answer, but it is asked at most five times.
          - id: answer
            repeat: { until: =reply.tool = null, at-most: 5 }
            steps:
              - id: think
                call: think
                input: { messages: =messages }
                output: reply
              - id: add-reply
                set:
                  { messages: '=append(messages, {role: "assistant", text: reply.text, tool: reply.tool})' }

              - id: which-tool
                choose:
                  - when: =reply.tool.name = "find-order"
                    steps:
                      - id: find-order
                        call: find-order
                        input: { orderId: =reply.tool.orderId }
                        output: result
                  - when: =reply.tool.name = "refund"
                    steps:
                      - id: approve
                        user-task: Approve the refund
                        title: ="Refund order " + reply.tool.orderId + "?"
                        candidate-groups: support
                        form: approve
                      - id: verdict
                        choose:
                          - when: =approved
                            steps:
                              - id: refund
                                call: refund
                                input: { orderId: =reply.tool.orderId }
                                output: result
                          - else:
                              - { id: deny, set: { result: '={text: "A person has denied the refund."}' } }
                  - else:
                      - next: answered
              - id: add-result
                set: { messages: '=append(messages, {role: "tool", text: result.text})' }
        on-error:
          code: SUTRA.REPEAT.AT_MOST
          steps:
            - id: out-of-steps
              set:
                {
                  messages: '=append(messages, {role: "assistant", text: "I ran out of steps.", tool: null})',
                }

      - id: listen
        wait:
          - channel: follow-ups
            variable: message
            alias: { chat: =message.chatId }
            queue: true # A user may write again while the agent thinks.
          - timer: P1D
            steps:
              - end: abandoned

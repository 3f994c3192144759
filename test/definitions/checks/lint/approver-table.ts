/** This decision sends an `amount` of 500 or more to a manager. */
export const APPROVER = {
  'rules/approver.dmn': `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="d" name="d" namespace="http://camunda.org/schema/1.0/dmn">
  <decision id="approver" name="Approver"><decisionTable>
    <input><inputExpression typeRef="number"><text>amount</text></inputExpression></input><output name="level"/>
    <rule><inputEntry><text>&lt; 500</text></inputEntry><outputEntry><text>"none"</text></outputEntry></rule>
    <rule><inputEntry><text>&gt;= 500</text></inputEntry><outputEntry><text>"manager"</text></outputEntry></rule>
  </decisionTable></decision>
</definitions>`,
};

/** Shows the decisions that an instance has made, with their inputs and matched rules. */
import { useState } from 'preact/hooks';
import { hiddenReason } from '../../../base/operate/hidden-words.ts';
import type { ShownEntry } from '../../../history/shown-entries.ts';
import { get, path, withQuery } from '../../api/client.ts';
import { formatJson } from '../../api/json.ts';
import type { NameOf } from '../../api/models.ts';
import type { Page, DrawnTable, DecisionStep, Decision } from '../../api/responses.ts';
import { useApi, useLoad } from '../../api/use-api.ts';
import { InfoButton } from '../../components/action.tsx';
import { formatCount } from '../../components/format.ts';
import { Card, Facts, Notice } from '../../components/layout.tsx';
import { Loaded } from '../../components/loaded.tsx';
import { Table } from '../../components/table.tsx';
import { Time, TwoLines } from '../../components/values.tsx';

function Value({ of }: { of: unknown }) {
  return <code>{formatJson(of)}</code>;
}

function Result({ hasResult, withheld, isOmitted, value }: Decision) {
  if (!hasResult) return <span class="bad-text">No result</span>;
  if (withheld === null && !isOmitted) return <Value of={value} />;
  return <span class="muted">{isOmitted ? 'Not kept' : 'Hidden'}</span>;
}

export function Decisions({ instanceId, nameOf }: { instanceId: string; nameOf: NameOf }) {
  const [cursor, setCursor] = useState<string | null>(null);
  const page = useApi<Page<'decisions', Decision>>(
    withQuery(path`/sutra/instances/${instanceId}/decisions`, { cursor }),
  );
  const next = page.data?.nextCursor ?? null;
  const pager = (label: string, to: string | null) => (
    <button type="button" onClick={() => setCursor(to)}>
      {label}
    </button>
  );
  return (
    <Card
      title="Decisions"
      actions={
        <>
          {cursor !== null && pager('First', null)}
          {next !== null && pager('Later', next)}
        </>
      }
    >
      <Loaded of={page}>
        {({ decisions }) => (
          <Table
            rows={decisions}
            keyOf={(row) => String(decisions.indexOf(row))}
            empty="None in this part of the history."
            columns={[
              ['Decision', (row) => <TwoLines below={nameOf(row.elementId)}>{row.decision}</TwoLines>],
              [
                'Result',
                (row) => (
                  <div class="clamp">
                    <Result {...row} />
                  </div>
                ),
              ],
              ['Actions', (row) => <Why decision={row} />, 'actions'],
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

function Why({ decision }: { decision: Decision }) {
  return (
    <InfoButton label="Why" title={`Why ${decision.decision} came out so`}>
      <Explanation decision={decision} />
    </InfoButton>
  );
}

/** Explains the decision of one entry among the entries of a history. */
export function DecisionOf(props: { instanceId: string; entry: ShownEntry; entries: readonly ShownEntry[] }) {
  const { instanceId, entry, entries } = props;
  const index = entries
    .filter(({ event, turn }) => event === 'decided' && turn === entry.turn)
    .indexOf(entry);
  const read = async (): Promise<{ decision: Decision | undefined }> => {
    const decisions: Decision[] = [];
    let cursor: string | null = null;
    do {
      const page: Page<'decisions', Decision> = await get(
        withQuery(path`/sutra/instances/${instanceId}/decisions`, { fromTurn: entry.turn, cursor }),
      );
      decisions.push(...page.decisions);
      cursor = page.nextCursor;
    } while (decisions.length <= index && cursor !== null);
    return { decision: decisions[index] };
  };
  return (
    <Loaded of={useLoad(`${instanceId} ${entry.number}`, read, 'never')}>
      {({ decision }) => decision && <Explanation decision={decision} />}
    </Loaded>
  );
}

function Explanation({ decision }: { decision: Decision }) {
  const { withheld, inputs, steps } = decision;
  return (
    <div class="stack decision">
      <Facts
        facts={{
          Result: <Result {...decision} />,
          Version: decision.version,
          Decided: <Time at={decision.at} />,
        }}
      />
      {withheld !== null && (
        <Notice>The result is hidden with the matched rules, because {hiddenReason(withheld)}.</Notice>
      )}
      {decision.isOmitted && (
        <Notice>
          The values were not kept: they are larger than <code>sutra.history.max-payload-bytes</code>, or the
          deployment is older than release 0.3.0.
        </Notice>
      )}
      {inputs.length > 0 && <h3>Inputs</h3>}
      <Facts facts={Object.fromEntries(inputs.map(({ name, value }) => [name, <Value of={value} />]))} />
      {steps.map((step) => (
        <>
          <h3>
            {step.name} gave <Value of={step.value} />
          </h3>
          {step.expression !== null && <pre>{step.expression}</pre>}
          {step.table && <Rules step={step} table={step.table} />}
        </>
      ))}
    </div>
  );
}

function Rules({ step, table }: { step: DecisionStep; table: DrawnTable }) {
  const matched = new Map(step.matches.map(({ rule, value }) => [rule, value]));
  const policy = `${table.hitPolicy}${table.aggregation === null ? '' : ` ${table.aggregation}`}`;
  return (
    <div class="rules" role="group" aria-label={`Rules of ${step.name}`} tabIndex={0}>
      <table>
        <caption>
          Hit policy {policy}. {formatCount(matched.size)} of {formatCount(table.ruleCount)} rules matched
          {table.hitPolicy === 'FIRST' && matched.size > 0 && '; later rules were not tried'}.
        </caption>
        <thead>
          <tr>
            <th scope="col">Rule</th>
            {table.inputs.map(({ label, expression }, index) => (
              <th scope="col" title={expression}>
                <div>{label ?? expression}</div>
                <Value of={step.inputs[index]?.value ?? null} />
              </th>
            ))}
            {table.outputs.map(({ label, name }) => (
              <th scope="col" class="output">
                {label ?? name ?? step.name}
              </th>
            ))}
            <th scope="col">Gave</th>
          </tr>
        </thead>
        <tbody>
          {table.rules.map(({ number, inputs, outputs }) => (
            <tr class={matched.has(number) ? 'is-matched' : undefined}>
              <th scope="row">
                {number}
                {matched.has(number) && ' (matched)'}
              </th>
              {inputs.map((cell) => (
                <td>{cell ?? '-'}</td>
              ))}
              {outputs.map((cell) => (
                <td class="output">{cell}</td>
              ))}
              <td>{matched.has(number) && <Value of={matched.get(number)} />}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/**
 * Formats findings as SARIF 2.1.0, which code scanners and editors read.
 *
 * Each code that occurs is a rule, which a finding names by id and index. A finding's location is its file, or else the package.
 * A file's URI is relative to the working directory, or `file:` for an absolute path. Nothing else about the machine is included.
 *
 * Source: OASIS, Static Analysis Results Interchange Format (SARIF) 2.1.0.
 */
import type { CodeTable, Finding, Place } from '../../../base/engine-error.ts';
import { remedyOf } from './format.ts';

export interface SarifOptions {
  readonly codes: CodeTable;
  /** This is the version of the program that reports the findings. */
  readonly version: string;
}

const SCHEMA = 'https://json.schemastore.org/sarif-2.1.0.json';

export function formatFindingsSarif(findings: readonly Finding[], options: SarifOptions): string {
  const { version, codes: table } = options;
  const codes = [...new Set(findings.map(({ code }) => code))].sort();
  const driver = {
    name: 'sutra',
    version,
    rules: codes.map((code) =>
      ruleOf(code, findings.find((finding) => finding.code === code)?.place ?? {}, table),
    ),
  };
  const run = {
    tool: { driver },
    // All our places count columns in code points.
    columnKind: 'unicodeCodePoints',
    results: findings.map((finding) => resultOf(finding, codes.indexOf(finding.code))),
  };
  return JSON.stringify({ $schema: SCHEMA, version: '2.1.0', runs: [run] }, null, 2);
}

/** @param place the place of the code's first finding, for whose kind of file the remedy is worded */
function ruleOf(code: string, place: Place, codes: CodeTable): unknown {
  const row = Object.hasOwn(codes, code) ? codes[code] : undefined;
  const remedy = remedyOf(code, codes, place);
  return {
    id: code,
    shortDescription: { text: row?.meaning ?? code },
    ...(remedy === null ? {} : { help: { text: remedy } }),
  };
}

function resultOf(finding: Finding, ruleIndex: number): unknown {
  const { code, severity, message, place } = finding;
  return {
    ruleId: code,
    ruleIndex,
    level: severity,
    message: { text: message },
    locations: [locationOf(place)],
  };
}

function locationOf({ file, line, column, elementId }: Place): unknown {
  const region = line === undefined ? undefined : { startLine: line, startColumn: column ?? 1 };
  return {
    physicalLocation: {
      artifactLocation: { uri: uriOf(file ?? '.') },
      ...(region === undefined ? {} : { region }),
    },
    ...(elementId === undefined ? {} : { logicalLocations: [{ name: elementId, kind: 'element' }] }),
  };
}

/** Converts a path with `/` separators to a relative URI, or to a `file:` URI if it is absolute. */
function uriOf(path: string): string {
  const uri = path.split('/').map(encodeURIComponent).join('/');
  if (path.startsWith('/')) return `file://${uri}`;
  // A first segment with a colon would be read as a scheme; encodeURIComponent has escaped it.
  return uri;
}

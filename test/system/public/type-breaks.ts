/**
 * Compares the type declarations of two builds, for every export of every entry point and all that it leads to.
 *
 * The compiler's own assignability is not enough: it overlooks a removed optional member and a narrowed parameter of a
 * method, never matches two copies of a class with private members, and stops at the first difference.
 *
 * T1 What a program receives may not widen, and what it gives may not narrow. A parameter turns the direction round.
 * T2 A program may build or implement every exported type, so none gains a required member. A class is built by its constructor.
 * T3 Programs also read the options that they give to us, so every exported type is compared in both directions.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from '@typescript/typescript6';

/** What the program does with a value. */
type Use = 'receives' | 'gives';
const USES: Use[] = ['gives', 'receives'];
const opposite = (use: Use): Use => (use === 'gives' ? 'receives' : 'gives');

/** Every release may add settings, so programs cannot count on having seen all of their keys. */
const GROWING = new Set(['SettingEntry.key', 'Reload.needRestart']);

/** Parsing the standard library takes most of the time. */
const parsed = new Map<string, ts.SourceFile | undefined>();

/** The file of declarations by the name under which programs import it. */
function entryPoints(dir: string): Map<string, string> {
  const { name, exports } = JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8'));
  const typed = Object.entries<{ types?: string }>(exports).filter(([, { types }]) => types !== undefined);
  return new Map(typed.map(([path, { types }]) => [name + path.slice(1), join(dir, types)]));
}

function checkerOf(files: string[]) {
  const options = {
    strict: true,
    module: ts.ModuleKind.NodeNext,
    target: ts.ScriptTarget.ES2023,
    types: ['node'],
  };
  const host = ts.createCompilerHost(options);
  const parse = host.getSourceFile.bind(host);
  host.getSourceFile = (file, ...rest) => {
    if (!file.includes('/node_modules/')) return parse(file, ...rest);
    if (!parsed.has(file)) parsed.set(file, parse(file, ...rest));
    return parsed.get(file);
  };
  const program = ts.createProgram(files, options, host);
  const checker = program.getTypeChecker();
  const exportsOf = (file: string) => {
    const symbols = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)));
    return new Map(symbols.map((symbol) => [symbol.name, symbol]));
  };
  return { checker, exportsOf };
}

/** One line for each way in which a program that compiles with the package in `oldDir` fails with that in `newDir`. */
export function typeBreaks(oldDir: string, newDir: string): string[] {
  const [oldEntries, newEntries] = [entryPoints(oldDir), entryPoints(newDir)];
  const { checker, exportsOf } = checkerOf([...oldEntries.values(), ...newEntries.values()]);
  const resolved = (symbol) =>
    symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
  const isValue = (symbol) =>
    resolved(symbol).flags & ts.SymbolFlags.Value &&
    !symbol.declarations.some(ts.isTypeOnlyImportOrExportDeclaration);
  const comparison = new Comparison(checker);
  const breaks: string[] = [];
  const types = [];
  for (const [entry, file] of oldEntries) {
    const exported = newEntries.has(entry) ? exportsOf(newEntries.get(entry)) : new Map();
    for (const [name, old] of exportsOf(file)) {
      const now = exported.get(name);
      if (now === undefined || (isValue(old) && !isValue(now))) {
        breaks.push(`${name} is no longer exported by ${entry}`);
        continue;
      }
      const pair = [old, now].map(resolved);
      if (pair[0].flags & ts.SymbolFlags.Type) types.push([name, ...pair]);
      if (!isValue(old)) continue;
      const [oldType, newType] = pair.map((symbol) => checker.getTypeOfSymbol(symbol));
      breaks.push(...comparison.of(oldType, newType, 'receives', name));
    }
  }
  for (const [name, old, now] of types) breaks.push(...comparison.ofDeclared(old, now, name));
  return [...new Set(breaks)].sort();
}

const membersOf = (type) => (type.isUnion() ? type.types : [type]);
const isOptional = (symbol) => (symbol.flags & ts.SymbolFlags.Optional) !== 0;
const hasModifier = (declaration, flag) =>
  declaration !== undefined && (ts.getCombinedModifierFlags(declaration) & flag) !== 0;
const isHidden = (declaration) => hasModifier(declaration, ts.ModifierFlags.NonPublicAccessibilityModifier);
const isReadonly = (symbol) => hasModifier(symbol.valueDeclaration, ts.ModifierFlags.Readonly);
const isOurs = (symbol) => !symbol?.declarations?.[0]?.getSourceFile().fileName.includes('/node_modules/');
const isNamed = (symbol) => (symbol?.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface)) !== 0;
/** A class or interface of the language, of Node or of a dependency. */
const isForeign = (type) => isNamed(type.symbol) && !isOurs(type.symbol);
const isStructured = (type) => (type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) !== 0;
const fewest = (lists: string[][]) => lists.toSorted((one, other) => one.length - other.length)[0];

function nameOf(type): string | undefined {
  const symbol = type.aliasSymbol ?? (isNamed(type.symbol) ? type.symbol : undefined);
  return isOurs(symbol) ? symbol?.name : undefined;
}

class Comparison {
  readonly #checker: ts.TypeChecker;
  /** By use, old type and new type. A pair that is being compared counts as equal, which ends recursion. */
  readonly #results = new Map<string, string[]>();

  constructor(checker: ts.TypeChecker) {
    this.#checker = checker;
  }

  ofDeclared(old, now, name: string): string[] {
    const [oldType, newType] = [old, now].map((symbol) => this.#checker.getDeclaredTypeOfSymbol(symbol));
    const [oldParameters, newParameters] = [old, now].map(({ declarations }) =>
      (declarations[0].typeParameters ?? []).map((node) => this.#checker.getTypeAtLocation(node)),
    );
    return [
      ...this.#ofTypeParameters(oldParameters, newParameters, name),
      ...USES.flatMap((use) => this.of(oldType, newType, use, name)),
    ];
  }

  of(old, now, use: Use, place: string): string[] {
    if (old === now || (use === 'receives' && GROWING.has(place))) return [];
    const name = nameOf(old);
    // Types without a name are shared by unrelated places.
    const key = `${use} ${old.id} ${now.id} ${isStructured(old) ? '' : (name ?? place)}`;
    if (!this.#results.has(key)) {
      this.#results.set(key, []);
      this.#results.set(key, this.#compare(old, now, use, GROWING.has(place) ? place : (name ?? place)));
    }
    return this.#results.get(key);
  }

  #compare(old, now, use: Use, place: string): string[] {
    const checker = this.#checker;
    const [from, to] = use === 'gives' ? [old, now] : [now, old];
    const misfit = [
      `${place} ${use === 'gives' ? 'no longer takes' : 'may now be'} ${checker.typeToString(from)}`,
    ];
    const both = (flag) => old.flags & flag && now.flags & flag;
    if (use === 'receives' && old.flags & ts.TypeFlags.Any) return both(ts.TypeFlags.Any) ? [] : misfit;
    if (from.isUnion() || to.isUnion()) return this.#ofUnions(from, to, use, place);
    if (both(ts.TypeFlags.TypeParameter)) return positionOf(old) === positionOf(now) ? [] : misfit;
    if (both(ts.TypeFlags.Index)) return this.of(old.type, now.type, use, place);
    if (both(ts.TypeFlags.IndexedAccess)) return this.of(old.objectType, now.objectType, use, place);
    if (both(ts.TypeFlags.Conditional))
      return checker.typeToString(old) === checker.typeToString(now) ? [] : misfit;
    if (now.flags & ts.TypeFlags.Conditional && now.checkType.getDefault()?.flags & ts.TypeFlags.Any)
      return this.#ofEitherBranch(old, now, use, place);
    if (!isStructured(old) || !isStructured(now)) return checker.isTypeAssignableTo(from, to) ? [] : misfit;

    const isSameContainer =
      (isForeign(from) && [from.symbol.name, `Readonly${from.symbol.name}`].includes(to.symbol?.name)) ||
      (checker.isTupleType(old) && old.target === now.target);
    if (isSameContainer) {
      const count = old.target?.typeParameters?.length ?? 0;
      if (count === 0) return [];
      const [olds, nows] = [old, now].map((type) => checker.getTypeArguments(type).slice(0, count));
      return olds.flatMap((item, index) => this.of(item, nows[index], use, place));
    }
    if (isForeign(old) || isForeign(now)) return checker.isTypeAssignableTo(from, to) ? [] : misfit;
    const isInstance =
      old.symbol?.flags & ts.SymbolFlags.Class && old !== checker.getTypeOfSymbol(old.symbol);
    // An interface that extends a class with private members cannot be built by a program either.
    const hasPrivateMember = old.getProperties().some(({ name }) => name.startsWith('#'));
    if ((isInstance || hasPrivateMember) && use === 'gives')
      return old.symbol.name === now.symbol?.name ? [] : misfit;
    return [
      ...this.#ofMembers(old, now, use, place),
      ...this.#ofIndexes(old, now, use, place),
      ...[ts.SignatureKind.Call, ts.SignatureKind.Construct].flatMap((kind) =>
        this.#ofOverloads(old, now, kind, use, place),
      ),
    ];
  }

  /** For a parameter like the context of `ChannelHandler`, a caller may give either branch, and the body receives the constraint. */
  #ofEitherBranch(old, now, use: Use, place: string): string[] {
    if (use === 'receives') return this.of(old, now.getConstraint(), use, place);
    const { trueType, falseType } = now.root.node;
    return fewest(
      [trueType, falseType].map((node) => this.of(old, this.#checker.getTypeFromTypeNode(node), use, place)),
    );
  }

  /** Each alternative must have a counterpart. The nearest one says what is wrong. */
  #ofUnions(from, to, use: Use, place: string): string[] {
    const compare = (one, other) =>
      use === 'gives' ? this.of(one, other, use, place) : this.of(other, one, use, place);
    return membersOf(from).flatMap((one) => {
      const results = new Map(membersOf(to).map((other) => [other, compare(one, other)]));
      const best = fewest([...results.values()]);
      const alike = [...results].filter(([other]) => isStructured(other) && nameOf(other) === nameOf(one));
      return best.length === 0 ? best : (fewest(alike.map(([, breaks]) => breaks)) ?? best);
    });
  }

  #ofMembers(old, now, use: Use, place: string): string[] {
    const [olds, nows] = [old, now].map((type) => {
      const members = this.#checker.getPropertiesOfType(type);
      const visible = members.filter(
        ({ name, valueDeclaration }) => !/^(?:#|prototype$)/.test(name) && !isHidden(valueDeclaration),
      );
      return new Map(visible.map((member) => [member.name, member]));
    });
    return [...new Set([...olds.keys(), ...nows.keys()])].flatMap((name) => {
      const [before, after, at] = [olds.get(name), nows.get(name), `${place}.${name}`];
      if (after === undefined) return [`${at} is gone`];
      if (use === 'gives' && !isOptional(after) && (before === undefined || isOptional(before)))
        return [`${at} is newly required`];
      if (before === undefined) return [];
      if (use === 'receives' && isOptional(after) && !isOptional(before)) return [`${at} may now be absent`];
      if (isReadonly(after) && !isReadonly(before)) return [`${at} is now read-only`];
      return this.of(this.#checker.getTypeOfSymbol(before), this.#checker.getTypeOfSymbol(after), use, at);
    });
  }

  #ofIndexes(old, now, use: Use, place: string): string[] {
    const checker = this.#checker;
    // A mapped type over a type parameter has no members yet, only the type that each will have.
    const [before, after] = [old, now].map((type) => {
      const node =
        type.objectFlags & ts.ObjectFlags.Mapped && isOurs(type.symbol) ? type.declaration.type : undefined;
      const isOpen = node !== undefined && checker.getPropertiesOfType(type).length === 0;
      return (
        checker.getIndexInfosOfType(type)[0]?.type ?? (isOpen ? checker.getTypeFromTypeNode(node) : undefined)
      );
    });
    if (before === undefined || before.flags & ts.TypeFlags.Never) return [];
    return after === undefined ? [`${place}[] is gone`] : this.of(before, after, use, `${place}[]`);
  }

  #ofOverloads(old, now, kind, use: Use, place: string): string[] {
    const [olds, nows] = [old, now].map((type) =>
      this.#checker.getSignaturesOfType(type, kind).filter(({ declaration }) => !isHidden(declaration)),
    );
    const lost = [`${place} can no longer be called as it was`];
    if (use === 'receives')
      return [
        ...olds.flatMap((one) => fewest(nows.map((other) => this.#ofCall(one, other, use, place))) ?? lost),
        ...nows.flatMap((other) => this.#ofInstantiation(olds, other, place)),
      ];
    return nows.flatMap((other) => fewest(olds.map((one) => this.#ofCall(one, other, use, place))) ?? lost);
  }

  /** `typeof f<T>` must meet the constraints of every overload that takes so many type arguments, so none may ask for more. */
  #ofInstantiation(olds, now, place: string): string[] {
    const takes = ({ typeParameters = [] }, count) =>
      count <= typeParameters.length && typeParameters.slice(count).every((each) => each.getDefault());
    const parameters = now.typeParameters ?? [];
    const counts = parameters.map((_, index) => index + 1).filter((count) => takes(now, count));
    return counts.flatMap((count) => {
      const earlier = olds.filter((old) => takes(old, count));
      return parameters.slice(0, count).flatMap(({ symbol }, index) => {
        const at = `${place}<${symbol.name}>`;
        const breaks = earlier.map((old) =>
          this.#ofConstraint(old.typeParameters[index], parameters[index], at),
        );
        return fewest(breaks) ?? [];
      });
    });
  }

  #ofCall(old, now, use: Use, place: string): string[] {
    const checker = this.#checker;
    const breaks = this.#ofTypeParameters(old.typeParameters ?? [], now.typeParameters ?? [], place);
    // Also of a function that programs implement: their tests call it.
    if (now.minArgumentCount > old.minArgumentCount) breaks.push(`${place}() needs more arguments`);
    for (const [index, before] of old.parameters.entries()) {
      const [after, at] = [now.parameters[index], `${place}(${before.name})`];
      if (after === undefined) breaks.push(`${at} is gone`);
      else
        breaks.push(
          ...this.of(checker.getTypeOfSymbol(before), checker.getTypeOfSymbol(after), opposite(use), at),
        );
    }
    const [before, after] = [old.getReturnType(), now.getReturnType()];
    const isIgnored = (use === 'gives' ? after : before).flags & ts.TypeFlags.Void;
    return isIgnored ? breaks : [...breaks, ...this.of(before, after, use, `${place}()`)];
  }

  /** A type argument may have more members than its constraint, so a constraint may lose one. */
  #ofConstraint(old, now, place: string): string[] {
    const [before, after] = [old, now].map((each) => each.getConstraint() ?? this.#checker.getUnknownType());
    const harmless = before.getProperties().map(({ name }) => `${place}.${name} is gone`);
    return this.of(before, after, 'gives', place).filter((line) => !harmless.includes(line));
  }

  #ofTypeParameters(olds, nows, place: string): string[] {
    return Array.from({ length: Math.max(olds.length, nows.length) }, (_, index) => {
      const [before, after] = [olds[index], nows[index]];
      const at = `${place}<${(before ?? after).symbol.name}>`;
      if (after === undefined) return [`${at} is gone`];
      const [oldDefault, newDefault] = [before?.getDefault(), after.getDefault()];
      if (newDefault === undefined && (before === undefined || oldDefault !== undefined))
        return [`${at} is newly required`];
      if (before === undefined) return [];
      const uses = oldDefault === undefined ? [] : USES;
      return [
        ...this.#ofConstraint(before, after, at),
        ...uses.flatMap((use) => this.of(oldDefault, newDefault, use, at)),
      ];
    }).flat();
  }
}

/** The place of a type parameter in its list; its name is of no concern to a program. */
function positionOf({ symbol }): number {
  const [declaration] = symbol.declarations;
  return declaration.parent.typeParameters?.indexOf(declaration) ?? -1;
}

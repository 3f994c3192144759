/**
 * `sutra completion`: prints a script that completes commands, flags and their fixed values. The script holds the whole tree
 * of commands, so a tab starts no program.
 */
import { Argument, Command, type Option } from 'commander';

/** A place is one command in the tree of commands, with the words and options that may follow it. */
interface Place {
  /** The path names the command, such as `sutra/task/list`. */
  readonly path: string;
  /** The words are the sub-commands, or the fixed values of the argument. With none, the shell completes file names. */
  readonly words: readonly string[];
  readonly options: readonly Option[];
}

const scripts = { bash, zsh, fish } as const;

export function completionCommand(loadCommands: () => Promise<readonly Command[]>): Command {
  return new Command('completion')
    .description('Print a script that completes commands and flags in your shell.')
    .addArgument(new Argument('<shell>').choices(Object.keys(scripts)))
    .addHelpText(
      'after',
      `
Install it once, and again after an upgrade:
  bash  sutra completion bash > ~/.sutra.bash, and in ~/.bashrc: source ~/.sutra.bash
  zsh   sutra completion zsh > ~/.sutra.zsh, and in ~/.zshrc after compinit: source ~/.sutra.zsh
  fish  sutra completion fish > ~/.config/fish/completions/sutra.fish`,
    )
    .action(async (shell: keyof typeof scripts) => {
      const root = new Command('sutra').option('--version');
      for (const command of await loadCommands()) root.addCommand(command);
      process.stdout.write(scripts[shell](placesOf(root, 'sutra')));
    });
}

function placesOf(command: Command, path: string): readonly Place[] {
  const help = command.createHelp();
  const below = help.visibleCommands(command).map((each) => each.name());
  const words = [...below, ...(command.registeredArguments[0]?.argChoices ?? [])];
  return [
    { path, words, options: help.visibleOptions(command) },
    ...command.commands.flatMap((each) => placesOf(each, `${path}/${each.name()}`)),
  ];
}

function flagsOf({ short, long }: Option): readonly string[] {
  return [short, long].filter((flag) => flag !== undefined);
}

/** Returns the shell code that bash and zsh share. It sets the variable `offer` from `typed`, `previous` and `current`. */
function offerOf(places: readonly Place[]): string {
  const rules = places.flatMap(({ path, words, options }) => {
    const patterns = (some: readonly Option[]): string =>
      some.flatMap((option) => flagsOf(option).map((flag) => `${path}:${flag}:*`)).join('|');
    const free = options.filter((option) => option.required && option.argChoices === undefined);
    return [
      ...options.flatMap((option) =>
        option.argChoices === undefined
          ? []
          : [`${patterns([option])}) offer='${option.argChoices.join(' ')}' ;;`],
      ),
      ...(free.length === 0 ? [] : [`${patterns(free)}) ;;`]),
      `${path}:*:-*) offer='${options.flatMap(({ long }) => long ?? []).join(' ')}' ;;`,
      ...(words.length === 0 ? [] : [`${path}:*) offer='${words.join(' ')}' ;;`]),
    ];
  });
  return `local place=sutra offer= word
  for word in "\${typed[@]}"; do
    case "$place/$word" in
      ${places.map(({ path }) => path).join('|')}) place="$place/$word" ;;
    esac
  done
  case "$place:$previous:$current" in
    ${rules.join('\n    ')}
  esac`;
}

function bash(places: readonly Place[]): string {
  return `_sutra() {
  local typed=("\${COMP_WORDS[@]:1:COMP_CWORD-1}")
  local previous="\${COMP_WORDS[COMP_CWORD-1]}" current="\${COMP_WORDS[COMP_CWORD]}"
  # Bash splits --flag=value into three words.
  if [[ $current == = ]]; then current=; elif [[ $previous == = ]]; then previous="\${COMP_WORDS[COMP_CWORD-2]}"; fi
  ${offerOf(places)}
  COMPREPLY=($(compgen -W "$offer" -- "$current"))
}
complete -o default -F _sutra sutra
`;
}

function zsh(places: readonly Place[]): string {
  return `_sutra() {
  local -a typed=("\${(@)words[2,CURRENT-1]}")
  local previous="\${words[CURRENT-1]}" current="$PREFIX"
  if [[ $current == --*=* ]]; then previous="\${current%%=*}"; compset -P 1 '*='; current="$PREFIX"; fi
  ${offerOf(places)}
  if [[ -n $offer ]]; then compadd -- \${=offer}; else _files; fi
}
compdef _sutra sutra
`;
}

function fish(places: readonly Place[]): string {
  const quoted = (text: string): string => `'${text.replace(/['\\]/g, '\\$&')}'`;
  const rules = places.flatMap(({ path, words, options }) => {
    const here = `complete -c sutra -n '__sutra_at ${path}'`;
    const flags = options.map(({ short, long, required, argChoices, description }) => {
      const names = `${short === undefined ? '' : ` -s ${short.slice(1)}`}${long === undefined ? '' : ` -l ${long.slice(2)}`}`;
      const value = argChoices === undefined ? ' -r' : ` -x -a ${quoted(argChoices.join(' '))}`;
      return `${here}${names}${required ? value : ''} -d ${quoted(description)}`;
    });
    return words.length === 0 ? flags : [`${here} -f -a ${quoted(words.join(' '))}`, ...flags];
  });
  return `function __sutra_at
  set -l place sutra
  for word in (commandline -opc)[2..]
    contains -- "$place/$word" ${places.map(({ path }) => path).join(' ')}; and set place "$place/$word"
  end
  test $place = $argv[1]
end
${rules.join('\n')}
`;
}

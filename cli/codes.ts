/** These error codes occur only in the `sutra` command. */
import type { CodeTable } from '../base/engine-error.ts';

export const cliCodes = {
  'SUTRA.CLI.ENGINE_UNREACHABLE': {
    httpStatus: 503,
    retry: 'safe',
    meaning: 'No engine answered at the address; whether it got the request is unknown.',
    remedy: 'Check --url, and that the engine runs. To send a package again does no harm.',
  },
  'SUTRA.CLI.ANSWER_UNEXPECTED': {
    httpStatus: 502,
    retry: 'after-change',
    meaning: 'The server at the address is not an engine: its response was not JSON.',
    remedy: 'Check --url, and whether a proxy answers in place of the engine.',
  },
  'SUTRA.CLI.NOT_CONFIRMED': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: "The tenant's name was not given a second time, so nothing was removed.",
    remedy: 'Type the name at the question. A script gives it with --confirm.',
  },
  'SUTRA.CLI.KEY_MISSING': {
    httpStatus: 401,
    retry: 'after-change',
    meaning: 'The variable that --api-key-env names holds no key; nothing was sent.',
    remedy: 'Set the variable to the key of the engine, or name the one that has it.',
  },
  'SUTRA.CLI.FILE_UNREADABLE': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'A file that the command line names cannot be read.',
    remedy: 'Check the path and the permissions; the message has the error of the operating system.',
  },
  'SUTRA.CLI.FILE_KIND_UNKNOWN': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'Lint cannot check a file of this kind by itself.',
    remedy: 'Name a file of a kind that the message lists, or the folder of the package.',
  },
  'SUTRA.CLI.IMPORT_INVALID': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'A file of instances to import, or one of its lines, cannot be read.',
    remedy: 'Correct what the message names, and import the file again; no instance is started twice.',
  },
  'SUTRA.CLI.EXPORT_RUNNING': {
    httpStatus: 409,
    retry: 'safe',
    meaning: 'Another export is using the cursor file.',
    remedy: 'Wait for it to end. The lock of a run that was killed is taken over by itself.',
  },
  'SUTRA.CLI.EXPORT_FILES_INVALID': {
    httpStatus: 400,
    retry: 'after-change',
    meaning:
      "An export's cursor file and output file do not fit together, so lines could be lost or repeated.",
    remedy: 'Do what the message says. Neither file was changed.',
  },
  'SUTRA.CLI.EXPORT_UNWRITABLE': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: "An export's lines or cursor cannot be written, as on a full disk or into a closed pipe.",
    remedy: 'Correct what the message names. The next run goes on from the saved cursor.',
  },
  'SUTRA.CLI.INPUT_INVALID': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'The input of a decision, or the context of an expression, is not a JSON object.',
    remedy: 'Write {"name of an input": value, …}; the message says where it is not JSON.',
  },
  'SUTRA.CLI.INPUT_UNKNOWN': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'No decision of the model takes an input of that name; nothing was evaluated.',
    remedy: 'Use the name of an input data element, as the message suggests.',
  },
  'SUTRA.CLI.DECISION_UNKNOWN': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'The decision model has no decision of that id or name; nothing was evaluated.',
    remedy: 'Use one that the message names, or leave --decision out for all decisions.',
  },
  'SUTRA.CLI.NAME_INVALID': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'A package cannot have that name, or that tenant; nothing was written.',
    remedy: 'Choose a name as the message describes it.',
  },
  'SUTRA.CLI.FOLDER_NOT_EMPTY': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The folder for the package is not empty; nothing was written.',
    remedy: 'Choose another name, or empty the folder.',
  },
  'SUTRA.CLI.FOLDER_UNWRITABLE': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'The files of a package cannot be written; some of them may have been.',
    remedy:
      'Check the path, the permissions and the free space; the message has the error of the operating system.',
  },
  'SUTRA.CLI.PACKAGE_NOT_FOUND': {
    httpStatus: 400,
    retry: 'after-change',
    meaning:
      'The folder given to `sutra dev` or `sutra deploy --watch` has no package, or has several where --types needs one.',
    remedy: 'Name the folder that has package.yaml.',
  },
  'SUTRA.CLI.LATEST_UNCLEAR': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: '`--to latest` fits no active deployment, or those of several modules; nothing was migrated.',
    remedy: 'Add --tenant and --module, or give an id from `sutra deployment list`.',
  },
  'SUTRA.CLI.PACK_FAILED': {
    httpStatus: 500,
    retry: 'after-change',
    meaning: 'This installation of Sutra could not be packed for a new project; nothing was written.',
    remedy:
      'Check that npm is on the PATH, and that the temporary folder has space. In a checkout, build first.',
  },
  'SUTRA.CLI.NOTATION_UNKNOWN': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'A file that is to be converted is neither a flow nor a BPMN file, by its name.',
    remedy: 'Name a file that ends in .yaml, .yml, .bpmn or .xml.',
  },
  'SUTRA.CLI.FILE_EXISTS': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The output file exists already; nothing was written.',
    remedy: 'Choose another one, or delete it. `sutra convert` overwrites it with --force.',
  },
  'SUTRA.CLI.FILE_UNWRITABLE': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'A file cannot be written.',
    remedy:
      'Check the path, the permissions and the free space; the message has the error of the operating system.',
  },
  'SUTRA.CLI.OUTPUT_AMBIGUOUS': {
    httpStatus: 400,
    retry: 'after-change',
    meaning:
      'A BPMN file has several processes, and one file is named for all their flows; nothing was written.',
    remedy: 'Leave --output out: each process gets a file of its name.',
  },
  'SUTRA.CLI.COMMAND_NOT_FOUND': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'The command of --exec does not exist, or cannot be executed; no task was fetched.',
    remedy: 'Check the path, its rights and its first line, or PATH.',
  },
  'SUTRA.CLI.MACHINE_UNUSABLE': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'The machine of `sutra work --exec` cannot run any command; no task was fetched.',
    remedy:
      'It needs /bin/sh, mkfifo on its PATH, and a temporary folder that it can write to. TMPDIR names another folder.',
  },
  'SUTRA.CLI.CREDENTIAL_MISSING': {
    httpStatus: 401,
    retry: 'after-change',
    meaning:
      'A secret that --header refers to, or a part of the client credentials, is missing; nothing was sent.',
    remedy: 'Set the option, variable or secret that the message names.',
  },
  'SUTRA.CLI.TIMER_UNCLEAR': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'No timer of the instance fits the command, or several do. Nothing was changed.',
    remedy: 'Give the number of one of the timers that the message lists.',
  },
  'SUTRA.CLI.TOKEN_UNAVAILABLE': {
    httpStatus: 401,
    retry: 'after-change',
    meaning: 'The token endpoint did not answer, or gave no token for the client credentials.',
    remedy: 'Check --token-url, --client-id and the secret. The message has the error code of the provider.',
  },
} as const satisfies CodeTable;

export type CliCode = keyof typeof cliCodes;

/**
 * Brokers of a test's own, on free loopback ports, so that the test may restart them. Each needs the user `sutra`, and
 * also takes TLS with a client certificate.
 */
import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { certificate } from './certificates.ts';
import { javaOptions } from './counterparts.ts';
import { freePort } from './engine-process.ts';
import { recordEvidence } from './evidence.ts';
import { hasKafka, kafkaSettings } from './own-kafka.ts';
import { isRunning, killTree } from './process-tree.ts';

export const LOGIN = { user: 'sutra', password: 'pässword of the broker' };
const authority = certificate('brokers');
const own = certificate('127.0.0.1', authority);
export const TLS = { ca: authority.cert, cert: own.cert, key: own.key };

const PROGRAMS = { rabbitmq: 'rabbitmq-server', nats: 'nats-server', mqtt: 'mosquitto', kafka: 'java' };
export type BrokerName = keyof typeof PROGRAMS;

// Debian's `rabbitmq-server` on the path is for the machine's service. RabbitMQ's own script is in the first folder.
const folders = ['/usr/lib/rabbitmq/bin', ...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin'];
const pathOf = (program: string) => folders.map((folder) => join(folder, program)).find(existsSync);

const RABBITMQ_PLUGIN =
  /^(?:rabbitmq_(?!prelaunch)|(?:accept|amqp10_client|cowboy|eetcd|gun|jose|prometheus)-)/;

export const hasBroker = (name: BrokerName) =>
  name === 'kafka' ? hasKafka : pathOf(PROGRAMS[name]) !== undefined;

const running = new Set<ChildProcess>();
process.once('exit', () => running.forEach((child) => child.kill('SIGKILL')));

export class OwnBroker {
  readonly #name: BrokerName;
  readonly #directory = mkdtempSync(join(tmpdir(), 'sutra-broker-'));
  #launch: () => Promise<ChildProcess>;
  #server: ChildProcess | undefined;
  #portMapper: ChildProcess | undefined;
  #erlang = {};
  port = 0;
  tlsPort = 0;
  /** Kafka's ports by listener, and the folder of its data. */
  kafka;

  constructor(name: BrokerName) {
    this.#name = name;
  }

  async start(): Promise<void> {
    if (this.port === 0) {
      this.port = await freePort();
      this.tlsPort = this.#name === 'nats' ? this.port : await freePort();
      const tls = Object.fromEntries(
        Object.entries(TLS).map(([name, pem]) => [name, this.#write(name, pem)]),
      );
      if (this.#name === 'nats') this.#prepareNats(tls);
      else if (this.#name === 'mqtt') this.#prepareMosquitto(tls);
      else if (this.#name === 'kafka') await this.#prepareKafka(tls);
      else await this.#prepareRabbitMq(tls);
    }
    if (this.#server?.exitCode === null && this.#name === 'rabbitmq') await this.erlang('rabbit:start()');
    else this.#server = await this.#launch();
    recordEvidence(this.#name);
  }

  /**
   * Kills it. Mosquitto is asked to stop, because it saves its messages only then. RabbitMQ's connections are killed, and it
   * stops within its Erlang VM, which takes six seconds of the processor to start.
   */
  halt(): Promise<void> {
    if (this.#name === 'rabbitmq')
      return this.erlang(`rabbit_maintenance:suspend_all_client_listeners(),
        [exit(Each, kill) || Each <- rabbit_networking:local_connections()], rabbit:stop()`);
    return end(this.#server, this.#name === 'mqtt' ? 'SIGINT' : 'SIGKILL');
  }

  async remove(): Promise<void> {
    // RabbitMQ starts a second Erlang VM from time to time, which would write its cookie into the emptied folder.
    if (this.#server !== undefined && isRunning(this.#server)) await killTree(this.#server.pid);
    await end(this.#server, 'SIGKILL');
    await end(this.#portMapper, 'SIGKILL');
    rmSync(this.#directory, { recursive: true, force: true });
  }

  /** Evaluates expressions in the running RabbitMQ, as `rabbitmqctl eval` does with far more work. */
  async erlang(expressions: string): Promise<void> {
    const args = ['-sname', this.#erlang.RABBITMQ_NODENAME, '-e'];
    const call = promisify(execFile)('erl_call', args, {
      env: { PATH: process.env['PATH'], ...this.#erlang },
    });
    call.child.stdin.end(`${expressions}.\n`);
    const { stdout } = await call;
    if (!stdout.startsWith('{ok,')) throw new Error(`${expressions}: ${stdout}`);
  }

  /** It shares no file, port or name with a RabbitMQ that the machine may run. */
  async #prepareRabbitMq({ ca, cert, key }): Promise<void> {
    const config = this.#write(
      'rabbitmq.config',
      `[{rabbit, [
        {tcp_listeners, [{"127.0.0.1", ${this.port}}]}, {ssl_listeners, [{"127.0.0.1", ${this.tlsPort}}]},
        {ssl_options, [{cacertfile, "${ca}"}, {certfile, "${cert}"}, {keyfile, "${key}"},
          {verify, verify_peer}, {fail_if_no_peer_cert, true}]},
        {default_user, <<"${LOGIN.user}">>}, {default_pass, <<${Buffer.from(LOGIN.password).join()}>>},
        {handshake_timeout, 60000}, {ssl_handshake_timeout, 60000}, {max_message_size, 1048576}]}].`,
    );
    const env = (this.#erlang = {
      HOME: this.#directory,
      LANG: 'C.UTF-8',
      ERL_EPMD_ADDRESS: '127.0.0.1',
      ERL_EPMD_PORT: String(await freePort()),
      ERL_FLAGS: '+S 1:1 +SDcpu 1:1 +sbwt none +sbwtdcpu none +sbwtdio none',
      RABBITMQ_NODENAME: `sutra-test-${this.port}@localhost`,
      RABBITMQ_DIST_PORT: String(await freePort()),
      RABBITMQ_SERVER_ERL_ARGS: '-noinput -kernel inet_dist_use_interface {127,0,0,1}',
      RABBITMQ_CONFIG_FILE: config,
      RABBITMQ_ADVANCED_CONFIG_FILE: join(this.#directory, 'none.config'),
      RABBITMQ_CONF_ENV_FILE: join(this.#directory, 'none.conf'),
      RABBITMQ_ENABLED_PLUGINS_FILE: this.#write('plugins', '[].'),
      ...this.#withoutPlugins(),
      RABBITMQ_MNESIA_BASE: this.#directory,
      RABBITMQ_LOG_BASE: this.#directory,
      RABBITMQ_LOGS: '-',
      // With this the script becomes the server, instead of starting it as a child.
      RABBITMQ_ALLOW_INPUT: 'true',
    });
    // Otherwise Erlang starts one that outlives the test.
    this.#portMapper = await this.#run('epmd', ['-d'], /epmd running/, env);
    this.#launch = () => this.#run(PROGRAMS.rabbitmq, [], /started TLS \(SSL\) listener/, env);
  }

  /** RabbitMQ loads every plugin that it finds, enabled or not. This gives it a folder with only what it needs itself. */
  #withoutPlugins(): object {
    const all = join(realpathSync(pathOf(PROGRAMS.rabbitmq)), '../../plugins');
    if (!existsSync(all)) return {};
    const own = join(this.#directory, 'libraries');
    mkdirSync(own);
    for (const name of readdirSync(all).filter((each) => !RABBITMQ_PLUGIN.test(each)))
      symlinkSync(join(all, name), join(own, name));
    return { RABBITMQ_PLUGINS_DIR: own };
  }

  #prepareNats({ ca, cert, key }): void {
    const config = this.#write(
      'nats.conf',
      `listen: "127.0.0.1:${this.port}"
      jetstream { store_dir: "${this.#directory}" }
      authorization { user: ${LOGIN.user}, password: "${LOGIN.password}", timeout: 30 }
      tls { ca_file: "${ca}", cert_file: "${cert}", key_file: "${key}", verify: true, timeout: 30 }
      allow_non_tls: true`,
    );
    this.#launch = () => this.#run(PROGRAMS.nats, ['-c', config], /Server is ready/);
  }

  #prepareMosquitto({ ca, cert, key }): void {
    const passwords = this.#write('passwords', '');
    execFileSync('mosquitto_passwd', ['-b', passwords, LOGIN.user, LOGIN.password]);
    const lines = [
      ...[
        `user ${userInfo().username}`,
        `password_file ${passwords}`,
        'max_packet_size 1048576',
        'set_tcp_nodelay true',
      ],
      ...['persistence true', `persistence_location ${this.#directory}/`, `listener ${this.port} 127.0.0.1`],
      ...[
        `listener ${this.tlsPort} 127.0.0.1`,
        `cafile ${ca}`,
        `certfile ${cert}`,
        `keyfile ${key}`,
        'require_certificate true',
      ],
    ];
    const config = this.#write('mosquitto.conf', `${lines.join('\n')}\n`);
    this.#launch = () => this.#run(PROGRAMS.mqtt, ['-c', config], /mosquitto version \S+ running/);
  }

  async #prepareKafka({ ca }): Promise<void> {
    const ports = { login: this.port, secure: this.tlsPort };
    for (const name of ['open', 'renamed', 'controller']) ports[name] = await freePort();
    const data = join(this.#directory, 'data');
    const files = { data, ca, keyStore: this.#write('key-store', TLS.key + TLS.cert) };
    // Java reads its property files as Latin-1.
    const config = this.#write('kafka.properties', Buffer.from(kafkaSettings(ports, files, LOGIN), 'latin1'));
    const java = [
      ...javaOptions('kafka'),
      `-Djava.io.tmpdir=${this.#directory}`,
      '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn',
      '-Dorg.slf4j.simpleLogger.log.kafka.server.KafkaRaftServer=info',
    ];
    const users = [256, 512].map(
      (bits) => `--add-scram=SCRAM-SHA-${bits}=[name=${LOGIN.user},password=${LOGIN.password}]`,
    );
    const format = [
      'kafka.tools.StorageTool',
      'format',
      '--cluster-id=sutra-test-cluster-00A',
      `--config=${config}`,
    ];
    await promisify(execFile)('java', [...java, ...format, ...users], {
      env: { PATH: process.env['PATH'], LC_ALL: 'C.UTF-8' },
    });
    this.kafka = { ports, data };
    this.#launch = () => this.#run('java', [...java, 'kafka.Kafka', config], /Kafka Server started/);
  }

  #write(name: string, text: string | Buffer): string {
    writeFileSync(join(this.#directory, name), text, { mode: 0o600 });
    return join(this.#directory, name);
  }

  #run(program: string, args: string[], ready: RegExp, env = {}): Promise<ChildProcess> {
    const child = spawn(pathOf(program) ?? program, args, {
      cwd: this.#directory,
      env: { PATH: process.env['PATH'], ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    running.add(child);
    let log = '';
    return new Promise((resolve, reject) => {
      for (const stream of [child.stdout, child.stderr])
        stream.on('data', (chunk: Buffer) => {
          log = (log + chunk.toString()).slice(-4_000);
          if (ready.test(log)) resolve(child);
        });
      child.once('error', reject).once('exit', () => reject(new Error(`${program} ended: ${log}`)));
    });
  }
}

async function end(child: ChildProcess | undefined, signal: NodeJS.Signals): Promise<void> {
  if (child === undefined || !running.delete(child)) return;
  if (child.exitCode === null && child.kill(signal)) await once(child, 'exit');
}

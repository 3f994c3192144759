/** The settings of one Apache Kafka node in KRaft mode, which is broker and controller. `OwnBroker` runs it. */
import { spawnSync } from 'node:child_process';
import { hasCounterpart } from './counterparts.ts';

export const hasKafka = hasCounterpart('kafka') && spawnSync('kcat', ['-V']).status === 0;

/** Each port is a listener. `open` needs no login, and `renamed` announces itself as `localhost`. */
export function kafkaSettings(ports, files, { user, password }): string {
  const listeners = Object.entries(ports)
    .map(([name, port]) => `${name.toUpperCase()}://127.0.0.1:${port}`)
    .join();
  const logins = ['login', 'secure', 'renamed'].map(
    (name) => `
    listener.name.${name}.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_${user}="${password}";`,
  );
  const scram = 'org.apache.kafka.common.security.scram.ScramLoginModule required;';
  return `
    process.roles=broker,controller
    node.id=1
    log.dirs=${files.data}
    controller.quorum.voters=1@127.0.0.1:${ports.controller}
    controller.listener.names=CONTROLLER
    inter.broker.listener.name=OPEN
    listeners=${listeners}
    advertised.listeners=${listeners.replace('RENAMED://127.0.0.1', 'RENAMED://localhost')}
    listener.security.protocol.map=CONTROLLER:PLAINTEXT,OPEN:PLAINTEXT,LOGIN:SASL_PLAINTEXT,RENAMED:SASL_PLAINTEXT,SECURE:SASL_SSL
    metric.reporters=

    sasl.enabled.mechanisms=PLAIN${logins.join('')}
    listener.name.secure.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
    listener.name.secure.scram-sha-256.sasl.jaas.config=${scram}
    listener.name.secure.scram-sha-512.sasl.jaas.config=${scram}
    listener.name.secure.ssl.client.auth=required
    ssl.keystore.type=PEM
    ssl.keystore.location=${files.keyStore}
    ssl.truststore.type=PEM
    ssl.truststore.location=${files.ca}
    authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
    allow.everyone.if.no.acl.found=true
    super.users=User:ANONYMOUS

    num.partitions=4
    offsets.topic.num.partitions=1
    offsets.topic.replication.factor=1
    transaction.state.log.num.partitions=1
    transaction.state.log.replication.factor=1
    transaction.state.log.min.isr=1
    group.initial.rebalance.delay.ms=0
    log.cleaner.backoff.ms=500
    log.cleaner.dedupe.buffer.size=4194304
    log.index.size.max.bytes=65536
    num.network.threads=1
    num.io.threads=2
  `;
}

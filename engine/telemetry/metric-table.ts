/** Every metric of the engine: the reference that `docs/reference/metrics.md` shows and that the meter enforces. */

export type MetricRow = { readonly help: string; readonly labels?: readonly string[] } & (
  | { readonly kind: 'counter' | 'gauge' }
  /** `buckets` lists the upper bounds in ascending order. */
  | { readonly kind: 'histogram'; readonly buckets: readonly number[] }
);

/** The buckets range from a turn that costs nearly nothing to a request that is held for its whole time. */
const SECONDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];
const QUEUE = ['tenant', 'module', 'channel'];
const PROCESS = ['tenant', 'module', 'process'];
/** These buckets range from work that ends in its first turn to work that takes a month. */
const LIFETIMES = [0.01, 0.1, 0.5, 1, 5, 15, 60, 300, 1_800, 3_600, 21_600, 86_400, 604_800, 2_592_000];
const BATCH_SIZES = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512];

export const metricTable = {
  sutra_deployments_heap_bytes: {
    kind: 'gauge',
    help: 'An estimate of the heap that the compiled models of live versions need in this replica.',
  },
  sutra_deployments_heap_limit_bytes: {
    kind: 'gauge',
    help: 'The heap that live versions may take in this replica. A deployment beyond it is refused.',
  },
  sutra_incidents_open: {
    kind: 'gauge',
    help: 'Failures that wait for a person, in the whole database. The process of a job is `(job)`.',
    labels: ['kind', ...PROCESS],
  },
  sutra_incidents_oldest_age_seconds: {
    kind: 'gauge',
    help: 'How long the oldest of those incidents has been open.',
    labels: ['kind', ...PROCESS],
  },
  sutra_incidents_raised_total: { kind: 'counter', help: 'New incidents, by kind.', labels: ['kind'] },
  sutra_instances_started_total: { kind: 'counter', help: 'Instances that have started.', labels: PROCESS },
  sutra_instances_ended_total: {
    kind: 'counter',
    help: 'Instances that have ended, by outcome: completed, terminated (by the model) or cancelled. A failed instance has not ended.',
    labels: [...PROCESS, 'outcome'],
  },
  sutra_instance_duration_seconds: {
    kind: 'histogram',
    help: 'Time from the start of an instance to its end.',
    labels: PROCESS,
    buckets: LIFETIMES,
  },
  sutra_jobs_started_total: { kind: 'counter', help: 'Jobs that were enqueued.', labels: ['channel'] },
  sutra_jobs_ended_total: {
    kind: 'counter',
    help: 'Jobs that have ended, by outcome: succeeded, exhausted (out of attempts), cancelled or skipped. A retried job ends again.',
    labels: ['channel', 'outcome'],
  },
  sutra_job_duration_seconds: {
    kind: 'histogram',
    help: 'Time from enqueuing a job to its end, including any delay. Skipped jobs are left out.',
    labels: ['channel'],
    buckets: LIFETIMES,
  },
  sutra_http_requests_total: {
    kind: 'counter',
    help: 'HTTP requests that got a response, by route template, method and status.',
    labels: ['route', 'method', 'status'],
  },
  sutra_http_request_duration_seconds: {
    kind: 'histogram',
    help: 'Time from the headers of a request to its response. Includes the wait of long polls and on-complete requests.',
    labels: ['route', 'method'],
    buckets: SECONDS,
  },
  sutra_http_requests_open: { kind: 'gauge', help: 'HTTP requests in progress.' },
  sutra_http_connections_open: { kind: 'gauge', help: 'Open client connections, idle ones included.' },
  sutra_http_refusals_held: {
    kind: 'gauge',
    help: 'Refused senders whose 429 is held back, to slow them down.',
  },
  sutra_http_tls_expiry_seconds: {
    kind: 'gauge',
    help: 'Time until the certificate in use expires. Only with TLS.',
  },
  sutra_process_up: {
    kind: 'gauge',
    help: 'With `--processes`: 1 if the process has answered this scrape, otherwise 0.',
    labels: ['process_number'],
  },
  sutra_http_channel_messages_total: {
    kind: 'counter',
    help: 'Messages received on HTTP channels, by result: accepted or duplicate.',
    labels: ['result'],
  },
  sutra_http_channel_deliveries_total: {
    kind: 'counter',
    help: 'Outgoing requests of HTTP channels, by result: delivered, answered, retry or refused.',
    labels: ['result'],
  },
  sutra_broker_up: {
    kind: 'gauge',
    help: "1 while a channel's connection to its broker or folder is open, paused or on standby, otherwise 0.",
    labels: ['transport', ...QUEUE, 'direction'],
  },
  sutra_broker_paused: {
    kind: 'gauge',
    help: '1 while a channel takes no more from its broker or folder, because the engine can neither accept nor store a message.',
    labels: ['transport', ...QUEUE],
  },
  sutra_sql_sends_total: {
    kind: 'counter',
    help: 'Messages and jobs from sutra_send and sutra_enqueue, by result: accepted, dead-lettered, or held (counted at each try).',
    labels: ['kind', 'result'],
  },
  sutra_broker_messages_total: {
    kind: 'counter',
    help: 'Messages received from brokers and folders, by result: accepted, duplicate, waiting, dead-lettered or rejected.',
    labels: ['transport', 'result'],
  },
  sutra_broker_waiting_messages: {
    kind: 'gauge',
    help: 'Messages from brokers and folders that wait for room, in the whole database.',
    labels: ['tenant', 'module', 'channel'],
  },
  sutra_broker_waiting_oldest_age_seconds: {
    kind: 'gauge',
    help: 'How long the oldest of those messages has waited.',
    labels: ['tenant', 'module', 'channel'],
  },
  sutra_messages_total: {
    kind: 'counter',
    help: 'Incoming messages, by outcome.',
    labels: ['outcome'],
  },
  sutra_turns_in_flight: {
    kind: 'gauge',
    help: 'Turns that are queued or running. The limit is max-in-flight.',
  },
  sutra_messages_wait_seconds: {
    kind: 'gauge',
    help: 'How long the oldest queued message has waited for a batch. The limit is max-wait.',
  },
  sutra_turns_refused_total: {
    kind: 'counter',
    help: 'Turns refused with SUTRA.INTAKE.CAPACITY, by kind (new: messages; continuing: completions, timers, commands) and by the limit that was reached.',
    labels: ['kind', 'reason'],
  },
  sutra_tenant_refusals_total: {
    kind: 'counter',
    help: "Refusals at a tenant's limit: messages-per-minute, live-instances or waiting-fetches. A message that waits counts at each try.",
    labels: ['limit'],
  },
  sutra_requests_held: {
    kind: 'gauge',
    help: 'Requests that wait for their instance to reply, end or fail.',
  },
  sutra_followers: { kind: 'gauge', help: 'Open streams of the events of an instance or a job.' },
  sutra_database_statements: { kind: 'gauge', help: 'Statements sent to the database since the start.' },
  sutra_batches_total: {
    kind: 'counter',
    help: 'Batches, by the source of their rows: read (the database), remembered (the row cache) or outdated (a stale cache; the batch ran again).',
    labels: ['rows'],
  },
  sutra_batch_turns: {
    kind: 'histogram',
    help: 'Turns in one commit.',
    buckets: BATCH_SIZES,
  },
  sutra_batch_seconds: {
    kind: 'histogram',
    help: 'Time from the start of a batch to its commit.',
    buckets: SECONDS,
  },
  sutra_outbox_delivered_total: {
    kind: 'counter',
    help: 'Outbox rows delivered or parked, by transport.',
    labels: ['transport'],
  },
  sutra_outbox_retried_total: {
    kind: 'counter',
    help: 'Failed delivery attempts that will be retried, by transport.',
    labels: ['transport'],
  },
  sutra_outbox_failing: {
    kind: 'gauge',
    help: 'Deliveries that have failed and are still being tried, in the whole database.',
    labels: QUEUE,
  },
  sutra_outbox_failing_seconds: {
    kind: 'gauge',
    help: 'Time since the first failure of the oldest of those deliveries.',
    labels: QUEUE,
  },
  sutra_outbox_poisoned_total: {
    kind: 'counter',
    help: 'Deliveries that were given up and kept for an operator, by transport.',
    labels: ['transport'],
  },
  sutra_outbox_dial_seconds: {
    kind: 'histogram',
    help: 'Duration of one outgoing request of a network transport.',
    labels: ['transport'],
    buckets: SECONDS,
  },
  sutra_relay_failures_total: {
    kind: 'counter',
    help: 'Failed polls of the relay, by transport. The relay tries again.',
    labels: ['transport'],
  },
  sutra_task_queue_entries: {
    kind: 'gauge',
    help: 'Tasks that a worker could take now, in the whole database.',
    labels: QUEUE,
  },
  sutra_task_queue_locked: {
    kind: 'gauge',
    help: 'Tasks that workers hold, in the whole database.',
    labels: QUEUE,
  },
  sutra_task_queue_oldest_age_seconds: {
    kind: 'gauge',
    help: 'How long the oldest task that a worker could take has been waiting.',
    labels: QUEUE,
  },
  sutra_task_queue_most_attempts: {
    kind: 'gauge',
    help: 'The most attempts of a task that is locked or waits for its next attempt.',
    labels: QUEUE,
  },
  sutra_task_queues_unserved: {
    kind: 'gauge',
    help: 'Queues with waiting tasks that no present worker can take, by reason: no_worker or no_supporting_worker.',
    labels: ['reason'],
  },
  sutra_fetches_waiting: { kind: 'gauge', help: 'Fetches that are waiting for tasks.' },
  sutra_streams_open: { kind: 'gauge', help: 'Streams that workers have registered on this replica.' },
  sutra_stream_slots: { kind: 'gauge', help: 'Slots of those streams, free or busy.' },
  sutra_stream_lost_tasks_total: {
    kind: 'counter',
    help: 'Locks that ended because their stream broke.',
  },
  sutra_sticky_tasks_total: {
    kind: 'counter',
    help: 'Sticky tasks that went to their preferred worker.',
  },
  sutra_chained_tasks_total: {
    kind: 'counter',
    help: 'Tasks that took the slot of their instance’s previous task, without a claim.',
  },
  sutra_fetch_claims_total: {
    kind: 'counter',
    help: 'SQL statements that tried to lock tasks. Concurrent fetches share one.',
  },
  sutra_fetch_tasks_total: { kind: 'counter', help: 'Tasks locked for workers.' },
  sutra_fetch_looks_total: {
    kind: 'counter',
    help: 'SQL statements that asked when the next task becomes available.',
  },
  sutra_fetch_released_total: {
    kind: 'counter',
    help: 'Tasks that were unlocked because the worker had disconnected.',
  },
  sutra_service_gate_checks_total: {
    kind: 'counter',
    help: 'Claims that asked the gate of a service.',
  },
  sutra_service_circuit_opened_total: {
    kind: 'counter',
    help: 'Times that the circuit of a service opened, also after a failed probe.',
  },
  sutra_service_circuit_open: {
    kind: 'gauge',
    help: 'Is 1 for a service whose circuit is open or half-open, and absent for any other.',
    labels: ['tenant', 'module', 'service'],
  },
  sutra_service_paused: {
    kind: 'gauge',
    help: 'Is 1 for a service that an operator has paused, and absent for any other.',
    labels: ['tenant', 'module', 'service'],
  },
  sutra_task_failures_total: {
    kind: 'counter',
    help: 'Failures that workers reported, by the resulting status of the task: PENDING or TERMINAL.',
    labels: ['status'],
  },
  sutra_task_lock_extensions_total: {
    kind: 'counter',
    help: 'Lock extensions (heartbeats) by workers.',
  },
  sutra_task_lost_locks_total: {
    kind: 'counter',
    help: 'Expired locks, by what became of the task: PENDING or TERMINAL.',
    labels: ['status'],
  },
  sutra_task_unlocks_total: { kind: 'counter', help: 'Tasks that workers unlocked.' },
  sutra_task_progress_total: { kind: 'counter', help: 'Progress reports by workers.' },
  sutra_timers_fired_total: { kind: 'counter', help: 'Timers fired.' },
  sutra_timer_lateness_seconds: {
    kind: 'histogram',
    help: 'How long after its due time a timer fired.',
    buckets: SECONDS,
  },
  sutra_start_timers_fired_total: {
    kind: 'counter',
    help: 'Instances started by timer start events.',
  },
  sutra_start_timers_skipped_total: {
    kind: 'counter',
    help: 'Times that a timer start left out, because its last instance had not ended.',
  },
  sutra_start_timer_skips: {
    kind: 'gauge',
    help: 'Times of a timer start that its running instance has blocked. Absent once that instance has ended.',
    labels: PROCESS,
  },
  sutra_schedule_skips: {
    kind: 'gauge',
    help: 'The most times in a row that a schedule of the channel was skipped or refused. Absent once the blocking job has ended.',
    labels: QUEUE,
  },
  sutra_start_timer_lateness_seconds: {
    kind: 'histogram',
    help: 'How long after its due time a timer start event started its instance.',
    buckets: SECONDS,
  },
  sutra_signal_deliveries_total: {
    kind: 'counter',
    help: 'Signal deliveries, by outcome: done, dropped (the wait has ended), held (the instance has failed or is paused), gone or busy.',
    labels: ['outcome'],
  },
  sutra_signal_lag_seconds: {
    kind: 'histogram',
    help: 'Time from the throw of a signal to its delivery.',
    buckets: SECONDS,
  },
  sutra_buffer_messages_total: {
    kind: 'counter',
    help: 'Messages that had to wait in the buffer, by outcome: kept, delivered, expired, refused, discarded.',
    labels: ['outcome'],
  },
  sutra_buffer_waiting_messages: {
    kind: 'gauge',
    help: 'Buffered messages that no process has received, in the whole database. Counted every five seconds.',
  },
  sutra_dead_letters_kept_total: {
    kind: 'counter',
    help: 'New dead letters, by kind: message, job, signal or timer. A repeated message is not counted again.',
    labels: ['kind'],
  },
  sutra_dead_letters_dropped_total: {
    kind: 'counter',
    help: 'Dead letters that found no room under sutra.dead-letter.max-count, by kind. The sender got the refusal, or the input waits.',
    labels: ['kind'],
  },
  sutra_dead_letters_replayed_total: {
    kind: 'counter',
    help: 'Replays of dead letters, by outcome: applied, duplicate (already accepted) or refused (the dead letter stays).',
    labels: ['outcome'],
  },
  sutra_dead_letters_discarded_total: {
    kind: 'counter',
    help: 'Dead letters that an operator discarded, by kind.',
    labels: ['kind'],
  },
  sutra_database_oldest_snapshot_seconds: {
    kind: 'gauge',
    help: 'Age of the oldest snapshot that keeps PostgreSQL from removing dead rows. Its holder is a session, standby, slot, prepared (transaction), or none.',
    labels: ['holder'],
  },
  sutra_database_refused_writes_total: {
    kind: 'counter',
    help: 'Writes that the database refused, by reason: read-only or disk-full.',
    labels: ['reason'],
  },
  sutra_database_dead_rows: {
    kind: 'gauge',
    help: "PostgreSQL's estimate of the dead rows in each table that turns and claims change.",
    labels: ['table'],
  },
  sutra_database_stored_bytes: {
    kind: 'gauge',
    help: "The size of the engine's tables and indexes. Without a retention, it grows with every instance.",
    labels: [],
  },
  sutra_purge_lag_seconds: {
    kind: 'gauge',
    help: 'Rows that expired longer ago than this have been deleted. It normally stays below `sutra.instance.retention-sweep-interval`.',
    labels: ['table'],
  },
  sutra_overdue_seconds: {
    kind: 'gauge',
    help: 'How long the oldest due work has waited for the engine, by kind: timers, timer-starts, schedules, signals, deliveries, expired-locks, buffer, sql-sends, operations or upgrade.',
    labels: ['work'],
  },
  sutra_clock_failures_total: {
    kind: 'counter',
    help: 'Failed polls of the scheduler, by what it polled for: timers, start-timers, schedules, signals, buffer or locks. It tries again.',
    labels: ['of'],
  },
} as const satisfies Readonly<Record<string, MetricRow>>;

export type MetricName = keyof typeof metricTable;

/** The rows that a batch turned out to need while it was applied. The caller reads them and applies the batch again. */
import type { ChannelName } from '../../ports/transport.ts';
import type { AliasKey } from '../../store/instances/aliases.ts';
import { recordText, type RecordRequest } from '../../store/instances/data-records.ts';
import type { BufferPlan } from '../../turns/turn.ts';

export class MissingRows {
  /** These instances must be locked. */
  readonly instanceIds = new Set<string>();
  /** These unique alias values must be looked up. The keys are made by `aliasText`. */
  readonly uniqueKeys = new Map<string, AliasKey>();
  /** Instances whose parts must all be read. */
  readonly partsOf = new Set<string>();
  /** The tasks and outbox rows of these instances, or of parts as `<instance id>:<part id>`, must be locked and read. */
  readonly requestsOf = new Set<string>();
  /** The histories of these instances must be read. The values count their turns. */
  readonly historiesOf = new Map<string, number>();
  /** The deployments that these instances have called must be listed and loaded. */
  readonly callsOf = new Set<string>();
  /** The queued messages of these instances must be listed. */
  readonly undeliveredOf = new Set<string>();
  /** These data store records must be read. The keys are made by `recordText`. */
  readonly records = new Map<string, RecordRequest>();
  /** A message is to be buffered, and it is not known whether there is room. */
  lacksBufferRoom = false;
  /** These messages concern a mailbox, so the buffer must be searched for their dedup keys. */
  readonly mailPlans = new Set<BufferPlan>();
  /** The oldest messages in transit must be read for these wait keys, and for these channels by their `channelText`. */
  readonly transitKeys = new Set<string>();
  readonly sentChannels = new Map<string, ChannelName>();

  get count(): number {
    const { instanceIds, uniqueKeys, partsOf, requestsOf, historiesOf, records, lacksBufferRoom } = this;
    return (
      instanceIds.size +
      uniqueKeys.size +
      partsOf.size +
      requestsOf.size +
      historiesOf.size +
      this.callsOf.size +
      this.undeliveredOf.size +
      records.size +
      this.mailPlans.size +
      this.transitKeys.size +
      this.sentChannels.size +
      Number(lacksBufferRoom)
    );
  }

  addRecord(request: RecordRequest): void {
    const text = recordText(request);
    const isForUpdate = request.isForUpdate || this.records.get(text)?.isForUpdate === true;
    this.records.set(text, { ...request, isForUpdate });
  }
}

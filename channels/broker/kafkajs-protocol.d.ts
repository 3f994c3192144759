/** The types of the decoders inside KafkaJS, which declares none for them. */

declare module 'kafkajs/src/protocol/decoder.js' {
  class Decoder {
    constructor(bytes: Buffer);
    readInt16(): number;
    readInt32(): number;
    readInt64(): { toString(): string };
    readString(): string;
    readBytes(): Buffer | null;
    readArray<Item>(read: () => Item): Item[];
    readArrayAsync<Item>(read: () => Promise<Item>): Promise<Item[]>;
  }
  export = Decoder;
}

declare module 'kafkajs/src/protocol/recordBatch/v0/decoder.js' {
  import type { KafkaMessage } from 'kafkajs';
  import type Decoder from 'kafkajs/src/protocol/decoder.js';

  function decodeBatch(decoder: Decoder): Promise<{ records: KafkaMessage[] }>;
  export = decodeBatch;
}

declare module 'kafkajs/src/protocol/messageSet/decoder.js' {
  import type { KafkaMessage } from 'kafkajs';
  import type Decoder from 'kafkajs/src/protocol/decoder.js';

  function decodeMessageSet(decoder: Decoder, size: number): Promise<KafkaMessage[]>;
  export = decodeMessageSet;
}

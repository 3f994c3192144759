/**
 * Lists every advisory lock of the engine, as the SQL of its arguments.
 *
 * Replicas of two releases exclude each other only if they take the same lock, so a released row never changes. A new lock gets a new number.
 */
export const advisoryLocks = {
  migrations: '1937077345, 1',
  tenant: (tenant: string): string => `1937077346, hashtext(${tenant})`,
  module: (tenant: string, module: string): string =>
    `1937077346, hashtext(${tenant} || chr(31) || ${module})`,
  channelPlaces: (channel: string): string => `1937077351, hashtext(${channel})`,
  placeBlock: (channel: string, block: string): string =>
    `1937077353, hashtext(${channel} || '/' || ${block})`,
  sharedKeys: (channelHash: string): string => `1937077354, ${channelHash}`,
  auditChain: '1937077352, 1',
  /** Erasure and debounce were released with one number. Equal hashes only make one wait, because no transaction takes both. */
  erasureRequest: (request: string): string => `1937077360, hashtext(${request})`,
  debounceKey: (hash: string): string => `1937077360, ${hash}`,
  /** The function `add_event`, which a migration creates, takes it shared. */
  eventWriters: (instanceId: string): string => `1937077370, hashtext(${instanceId})`,
  /** The trigger `notify_sent`, which a migration creates, tries it in the application's transaction. */
  sendNotifier: (second: string): string => `1937077380, ${second}`,
  /** The function `note_key_change`, which a migration creates, takes it shared. */
  keyWriters: (tenant: string, channel: string): string =>
    `1937077381, hashtext(${tenant} || '/' || ${channel})`,
  keptLists: '1937077390, 1',
  /** The function `check_tenant`, which a migration creates, takes it shared. */
  tenantWriters: (tenant: string): string => `1937077400, hashtext(${tenant})`,
  /** The function `check_split_fence`, which a migration creates, takes it shared. */
  fence: '1937077410, 1',
  splitProbe: (number: string): string => `1937077411, ${number}`,
  /** It is taken in the database of a data store's table, which may be another one than the engine's. */
  storeMigrations: "hashtextextended('sutra store migrations', 0)",
} as const;

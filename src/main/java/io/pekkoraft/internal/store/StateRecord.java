package io.pekkoraft.internal.store;

import java.util.Optional;

/**
 * A durable state.
 *
 * @param revision at least 1
 * @param timestamp in milliseconds since 1970. In a request, 0 stands for the time of the write
 * @param writeId tells a repeated write from another one. Its upper 32 bits identify the actor
 *     system that writes
 * @param payload empty if this revision has deleted the state
 * @param tag empty if there is none. A deletion keeps the tag of the state that it deletes
 */
public record StateRecord(
    long revision, long timestamp, long writeId, Optional<Payload> payload, String tag) {
  /** Of a write by a tool. No actor can take over its revision. */
  public static final long ADMIN_WRITE_ID = 0;

  /** Of each state that a migration writes. Such a state may begin at any revision. */
  public static final long MIGRATION_WRITE_ID = 1;
}

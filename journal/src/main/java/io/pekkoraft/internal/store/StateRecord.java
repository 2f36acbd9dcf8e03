package io.pekkoraft.internal.store;

import java.util.Optional;

/**
 * One revision of a durable state in serialized form, or the tombstone of a deleted state.
 *
 * @param revision the revision, which is at least 1
 * @param timestamp the time of the write, in milliseconds since 1970. In a request, 0 means that
 *     the store fills in the time
 * @param writeId normally identifies the write, so that the store can distinguish a retry from a
 *     different write of the same revision. If the durable state plugin writes, the upper 32 bits
 *     identify the instance of that plugin
 * @param payload the serialized state, or empty if this revision deleted the state
 * @param tag the tag of the state, or an empty string if it has no tag. A deletion keeps the tag of
 *     the deleted state
 */
public record StateRecord(
    long revision, long timestamp, long writeId, Optional<Payload> payload, String tag) {
  /**
   * The write id of an administrative write, such as a deletion by a cleanup tool. Normally, the
   * store lets an instance of the durable state plugin overwrite its own deletion with a state that
   * has the same revision, because Pekko can reuse the revision of a deletion for the next command.
   * A deletion that has this write id cannot be overwritten in that way.
   */
  public static final long ADMIN_WRITE_ID = 0;

  /**
   * The write id of every state that a migration copies. With this write id, the first stored
   * revision of a state may be any number instead of 1.
   */
  public static final long MIGRATION_WRITE_ID = 1;
}

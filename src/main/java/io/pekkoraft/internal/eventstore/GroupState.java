package io.pekkoraft.internal.eventstore;

import io.pekkoraft.internal.common.util.GroupLayout;

/**
 * Whether a group serves. A group stores it with its data, and its writer changes it as the
 * placement table says.
 *
 * @param step the {@code Grouping.step} of the table that has asked for this state. Tables with a
 *     lower one are outdated
 * @param filledBatch the last batch of the copy that has filled the group. The group's own history,
 *     which the archive needs, follows it. 0 for a group of a new or restored cluster
 * @param filledDigest the digest of the group's batches up to that one
 */
public record GroupState(Kind kind, long step, long filledBatch, long filledDigest) {

  /** The order is part of the format on disk. */
  public enum Kind {
    /** A regrouping copies data into the group. It has never served. */
    FILLING,
    OPEN,

    /** The group commits nothing, so that a regrouping can copy its end. */
    SEALED;

    /**
     * Of a group that has stored no state. Only a cluster's first groups serve without being
     * filled.
     */
    public static Kind firstIn(GroupLayout layout) {
      return layout.first() == 0 ? OPEN : FILLING;
    }
  }

  public static GroupState decode(byte[] value) {
    var in = new RecordInput(value);
    return new GroupState(Kind.values()[in.integer()], in.number(), in.number(), in.number());
  }

  public byte[] encode() {
    return new RecordOutput()
        .number(kind.ordinal())
        .number(step)
        .number(filledBatch)
        .number(filledDigest)
        .toArray();
  }

  public GroupState as(Kind next, long nextStep) {
    return new GroupState(next, nextStep, filledBatch, filledDigest);
  }
}

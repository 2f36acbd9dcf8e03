package io.pekkoraft.internal.sharding;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.sharding.GroupCommand.Persist;
import io.pekkoraft.internal.sharding.GroupCommand.Replace;
import io.pekkoraft.internal.sharding.GroupCommand.Write;
import io.pekkoraft.internal.sharding.GroupResult.EntityLoaded;
import io.pekkoraft.sharding.EntityVersion;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the writes of an entity. For each entity, the group stores a state and the events after
 * that state. A write either appends events, or replaces the stored state and events by the new
 * state. A write replaces them only if the new state is at most {@link #SMALL_STATE_BYTES} long, or
 * is not larger than the stored events. This rule limits the size of the log and the time to load
 * an entity.
 *
 * <p>Events and states are read back (deserialized) as a check before they are written, because the
 * serialized form may become the only copy. To limit the cost, a large state is not serialized and
 * checked after every command; the commands in between only append events.
 *
 * <p>A state has to fit into one Raft command, because otherwise it could never replace the stored
 * events. Once the state is found to be too large, a command to the entity is accepted only if it
 * makes the state smaller.
 */
final class EntityWriter {
  /**
   * A state of up to this size replaces the stored events even if the events are smaller. Such a
   * state is not much larger than a single serialized event, which includes its class name.
   */
  static final int SMALL_STATE_BYTES = 512;

  /** How many bytes of state may be serialized and read back per command, on average. */
  static final int BYTES_PER_COMMAND = 4 * 1024;

  /** The maximum size in bytes of a {@link Replace} without its id and its state. */
  private static final int MAX_REPLACE_OVERHEAD = 64;

  private final String entityId;
  private final PayloadCodec payloadCodec;
  private final int maxStateBytes;

  /** The size of the last state that this writer has serialized, whether or not it was stored. */
  private long stateBytes;

  /** The size of the events after the stored state. */
  private long eventBytes;

  /**
   * The size in bytes of the largest state that may be serialized and read back now. Grows by
   * {@link #BYTES_PER_COMMAND} with each write, and is reset when a state is read back.
   */
  private long budgetBytes;

  /**
   * @param maxCommandBytes the maximum size of a Raft command
   */
  EntityWriter(String entityId, PayloadCodec payloadCodec, int maxCommandBytes) {
    this.entityId = entityId;
    this.payloadCodec = payloadCodec;
    this.maxStateBytes =
        maxCommandBytes - MAX_REPLACE_OVERHEAD - entityId.getBytes(StandardCharsets.UTF_8).length;
  }

  /** Resets the writer after the entity has been loaded. */
  void reset(EntityLoaded loaded) {
    stateBytes = 0; // The next state is read back in any case.
    eventBytes = loaded.events().stream().mapToLong(event -> event.length).sum();
    budgetBytes = 0;
  }

  /**
   * Returns the write that adds events to the entity, or replaces its state.
   *
   * @param base the version that the events were decided on
   * @param events at least one
   * @param before the state before the events
   * @param after the state after the events
   * @throws CommandRefused when the state is too large
   * @throws io.pekkoraft.internal.util.ApplicationCode.ApplicationFailure when an event or the
   *     state can't be serialized and read back
   */
  Write write(EntityVersion base, WriterEpoch epoch, List<?> events, Object before, Object after) {
    budgetBytes += BYTES_PER_COMMAND;
    if (budgetBytes >= stateBytes || stateBytes > maxStateBytes) {
      var state = payloadCodec.encodeReadable(after);
      stateBytes = state.length;
      budgetBytes = 0;
      if (stateBytes > maxStateBytes) {
        requireStateSmallerThan(payloadCodec.encode(before).length);
      } else if (stateBytes <= Math.max(SMALL_STATE_BYTES, eventBytes)) {
        events.forEach(payloadCodec::requireReadable);
        eventBytes = 0;
        return new Replace(entityId, base, epoch, state, List.of());
      }
    }
    var serialized = new ArrayList<byte[]>(events.size());
    for (var event : events) {
      var bytes = payloadCodec.encodeReadable(event);
      serialized.add(bytes);
      eventBytes += bytes.length;
    }
    return new Persist(entityId, base, epoch, serialized);
  }

  private void requireStateSmallerThan(int bytesBefore) {
    if (stateBytes >= bytesBefore) {
      throw new CommandRefused(
          CommandRefused.Reason.TOO_LARGE,
          "Nothing was changed: the state of entity "
              + entityId
              + " would have "
              + stateBytes
              + " bytes, but at most "
              + maxStateBytes
              + " are allowed (pekko-raft.proposals.max-command-size). Remove data from the"
              + " entity, split it into several entities, or raise the limit on all nodes.");
    }
  }
}

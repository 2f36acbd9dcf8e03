package io.pekkoraft.internal.store.schema;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.replica.Mutations;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Collects the mutations (puts and deletes) of one request, and assigns offsets to the request's
 * writes. An offset is the position of a write in the order of all writes to the event store. Each
 * Raft group of the event store has a <em>writer</em>, the actor that proposes the group's writes.
 * The writer creates a builder and passes it to the request's {@link RequestDecision}, which adds
 * the mutations.
 *
 * <p>The mutations in one builder are called a <em>change</em>. A change may be larger than a Raft
 * command, so {@link #finish} divides it into <em>steps</em>, each of which is written atomically.
 * The earlier steps contain only keys that readers cannot see yet (see {@link StagedKeys}), and the
 * last step makes the whole change visible. For example, the pieces of a large snapshot are written
 * in several steps, and the last step writes the record that refers to them.
 */
public final class MutationBuilder {

  private final long floor;
  private final int slice;
  private final long now;
  private final int maxBytes;
  private final int format;

  /**
   * The mutations that make the change visible, such as the new {@link EntityHead}. They are all
   * written in the last step.
   */
  private final Mutations.Builder atomic = Mutations.builder();

  /**
   * The last offset assigned to this change, or {@link #floor} if no offset has been assigned yet.
   */
  private long lastOffset;

  /**
   * The mutations that may be written before the last step. Null until such mutations are first
   * needed.
   */
  private @Nullable StagedKeys staging;

  private Optional<EntityHead> head = Optional.empty();
  private FollowUp followUp = FollowUp.NONE;

  /**
   * The action that the group's writer takes after the change has been committed. For {@code NONE},
   * the writer only replies.
   */
  public enum FollowUp {
    NONE,
    /**
     * The writer replies, and then submits a {@link Sweep} request to do the remaining background
     * work, such as removing the keys of deleted data.
     */
    SWEEP,
    /**
     * The writer executes the request again instead of replying, for example because the request
     * needs more than one change.
     */
    REPEAT,
    /**
     * The writer executes the request again, as for {@link #REPEAT}, and submits a {@link Sweep}
     * afterward. It does so even if the repeated request is rejected, because the change that is
     * already committed may have left background work.
     */
    REPEAT_AND_SWEEP,
    /**
     * The request is a read from a projection whose view (its read model) is only partly updated.
     * This happens while a large change is being applied to the view's rows in several Raft
     * commands. The read commits nothing. The writer first runs a {@link Sweep} that updates the
     * remaining rows, and then executes the read again.
     */
    WAIT;

    public boolean repeats() {
      return this == REPEAT || this == REPEAT_AND_SWEEP;
    }

    public boolean sweeps() {
      return this == SWEEP || this == REPEAT_AND_SWEEP;
    }
  }

  /**
   * Creates a builder for a change that may use the newest version of the storage format that this
   * release supports.
   */
  public MutationBuilder(long floor, int slice, long now, int maxBytes) {
    this(floor, slice, now, maxBytes, FormatVersions.SUPPORTED.newest());
  }

  /**
   * Creates a builder for one change.
   *
   * @param floor all offsets assigned to the change are higher than this offset
   * @param slice the Pekko slice (0 to 1023) of the request, which becomes part of each assigned
   *     offset
   * @param now the time of the write, in milliseconds since 1970
   * @param maxBytes the maximum size of a step
   * @param format the newest format version that may be written
   */
  public MutationBuilder(long floor, int slice, long now, int maxBytes, int format) {
    this.floor = floor;
    this.slice = slice;
    this.lastOffset = floor;
    this.now = now;
    this.maxBytes = maxBytes;
    this.format = format;
  }

  /**
   * Completes the change and returns its steps. The steps must be written in order, each
   * atomically, and only the last step makes the change visible. The list is empty if the request
   * changes nothing, as for a read.
   *
   * @throws CommandRefused if the last step is too large
   */
  public List<Mutations> finish() {
    if (atomic.size() == 0) {
      return List.of();
    }
    StagedKeys.requireFit(atomic.size(), maxBytes);
    anyOffset(); // Every change needs an offset to order it, even one that only deletes keys.
    return staging == null ? List.of(atomic.build()) : staging.stepsEndingWith(atomic);
  }

  public long lastOffset() {
    return lastOffset;
  }

  /**
   * Returns the head record that this change writes for the request's persistence id. The head
   * record holds the id's sequence numbers. The result is {@link EntityHead#NONE} if the change
   * deletes that record, and empty if the change does not touch it.
   */
  public Optional<EntityHead> head() {
    return head;
  }

  public FollowUp followUp() {
    return followUp;
  }

  /**
   * Returns the newest format version that this change may use. Code that adds mutations must check
   * this value before it writes data in any format that is newer than the oldest supported format.
   */
  int format() {
    return format;
  }

  public void followWith(FollowUp next) {
    followUp = next;
  }

  /** Returns how many more bytes of mutations fit into the last step. */
  public int room() {
    return maxBytes - atomic.size();
  }

  public void addAll(Mutations mutations) {
    atomic.addAll(mutations);
  }

  public long nextOffset() {
    lastOffset = Offsets.next(lastOffset, slice);
    return lastOffset;
  }

  /**
   * Returns the last offset of this change. A new offset is assigned only if the change has no
   * offset yet.
   */
  long anyOffset() {
    return lastOffset == floor ? nextOffset() : lastOffset;
  }

  public long timestampFor(long requested) {
    return requested == 0 ? now : requested;
  }

  public void put(byte[] key, byte[] value) {
    atomic.put(key, value);
  }

  public void delete(byte[] key) {
    atomic.delete(key);
  }

  void putHead(Keys keys, EntityHead newHead) {
    head = Optional.of(newHead);
    if (newHead.equals(EntityHead.NONE)) {
      delete(keys.head());
    } else {
      put(keys.head(), newHead.encode());
    }
  }

  public StagedKeys staging(Keys keys) {
    if (staging == null) {
      staging = new StagedKeys(keys, maxBytes);
    }
    return staging;
  }

  /**
   * Returns the stored form of a payload. A large payload is split into pieces (see {@link Blob}),
   * which are added to the {@link StagedKeys}. The keys of the pieces contain a newly assigned
   * offset. Offsets are unique, so the new pieces never overwrite the pieces of a record that
   * readers can still see.
   */
  Blob putBlob(Keys keys, Payload payload) {
    var pieces = Blob.piecesOf(payload);
    if (pieces == 0) {
      return new Blob(payload, 0, 0, 0);
    }
    var blob = new Blob(Blob.withoutBytes(payload), slice, nextOffset(), pieces);
    staging(keys).addPieces(blob, payload.bytes());
    return blob;
  }
}

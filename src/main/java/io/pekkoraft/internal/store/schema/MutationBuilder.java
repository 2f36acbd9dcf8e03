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

/** Collects the mutations of one request, and assigns its offsets. */
public final class MutationBuilder {

  private final long floor;
  private final int slice;
  private final long now;
  private final int maxBytes;
  private final int format;

  /** What makes the change visible, such as the head. It all goes into the last step. */
  private final Mutations.Builder atomic = Mutations.builder();

  /** The floor until the first offset is taken. */
  private long lastOffset;

  /** What may be written before the last step; null until there is any. */
  private @Nullable StagedKeys staging;

  private Optional<EntityHead> head = Optional.empty();
  private FollowUp followUp = FollowUp.NONE;

  /** What the writer does after the commit. */
  public enum FollowUp {
    NONE,
    /** Replies, and submits a {@link Sweep}. */
    SWEEP,
    /** Executes the request again instead of replying. */
    REPEAT,
    /** Like {@link #REPEAT}. A sweep follows the request, even if that is refused the next time. */
    REPEAT_AND_SWEEP,
    /** Of a read, which has no commit: executes it again after a {@link Sweep} of its view. */
    WAIT;

    public boolean repeats() {
      return this == REPEAT || this == REPEAT_AND_SWEEP;
    }

    public boolean sweeps() {
      return this == SWEEP || this == REPEAT_AND_SWEEP;
    }
  }

  /** A change in the newest format. */
  public MutationBuilder(long floor, int slice, long now, int maxBytes) {
    this(floor, slice, now, maxBytes, FormatVersions.SUPPORTED.newest());
  }

  /**
   * @param floor the change's offsets are above it
   * @param now in milliseconds since 1970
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
   * Ends the change. Its steps must be written in order, each atomically. Only the last step makes
   * the change visible. A read has no steps.
   *
   * @throws CommandRefused if the last step is too large
   */
  public List<Mutations> finish() {
    if (atomic.size() == 0) {
      return List.of();
    }
    StagedKeys.requireFit(atomic.size(), maxBytes);
    anyOffset(); // A deletion, too, has a place in the order.
    return staging == null ? List.of(atomic.build()) : staging.stepsEndingWith(atomic);
  }

  public long lastOffset() {
    return lastOffset;
  }

  /** The new head of the request's id; empty if it has not changed. */
  public Optional<EntityHead> head() {
    return head;
  }

  public FollowUp followUp() {
    return followUp;
  }

  /** A rule that writes a newer form than the oldest supported one must ask this first. */
  int format() {
    return format;
  }

  public void followWith(FollowUp next) {
    followUp = next;
  }

  /** How many bytes of mutations the last step has room for. */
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

  /** An offset of this change. It takes a new one only if the change has none yet. */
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
   * An offset numbers the pieces. Offsets are unique, so they never replace those of the record
   * that readers still see.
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

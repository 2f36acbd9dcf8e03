package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.Bytes;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.eventstore.EventRequest.Sweep;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Collects the mutations of one request, and assigns its offsets. */
public final class MutationBuilder {
  /**
   * The maximum size of a snapshot or durable state. Each is held in memory as a whole, and travels
   * between nodes in one frame.
   */
  public static final int MAX_BLOB_BYTES = 8 << 20;

  /** With 256 pieces at most, the deletion of a blob needs less than 6 KiB of a batch. */
  static final int PIECE_BYTES = 32 << 10;

  private final long floor;
  private final int slice;
  private final long now;
  private final int maxBytes;
  private final List<Mutations> steps = new ArrayList<>(1);
  private final Mutations.Builder atomic = Mutations.builder();
  private long lastOffset;
  private Optional<Head> head = Optional.empty();
  private FollowUp followUp = FollowUp.NONE;

  /** What the writer does after the commit. */
  public enum FollowUp {
    NONE,
    /** Replies, and submits a {@link Sweep}. */
    SWEEP,
    /** Executes the request again instead of replying. */
    REPEAT
  }

  /**
   * @param floor the change's offsets are above it
   * @param now in milliseconds since 1970
   * @param maxBytes the maximum size of a step
   */
  public MutationBuilder(long floor, int slice, long now, int maxBytes) {
    this.floor = floor;
    this.slice = slice;
    this.lastOffset = floor;
    this.now = now;
    this.maxBytes = maxBytes;
  }

  /**
   * Ends the change. Its steps must be written in order, each atomically, and without steps of
   * other changes between them. Only the last step makes the change visible. A read has no steps.
   *
   * @throws CommandRefused if the last step is too large
   */
  public List<Mutations> finish() {
    if (atomic.size() > maxBytes) {
      throw new CommandRefused(
          CommandRefused.Reason.TOO_LARGE,
          "The events of one write need "
              + atomic.size()
              + " bytes with their keys, but only "
              + maxBytes
              + " fit into a Raft command. Persist fewer or smaller events at once, or raise"
              + " pekko-raft.proposals.max-command-size.");
    }
    if (atomic.size() > 0) {
      steps.add(atomic.build());
      if (lastOffset == floor) {
        nextOffset(); // A deletion, too, has a place in the order.
      }
    }
    return steps;
  }

  public long lastOffset() {
    return lastOffset;
  }

  /** The new head of the request's id; empty if it has not changed. */
  public Optional<Head> head() {
    return head;
  }

  public FollowUp followUp() {
    return followUp;
  }

  void followWith(FollowUp next) {
    followUp = next;
  }

  long nextOffset() {
    lastOffset = Offsets.next(lastOffset, slice);
    return lastOffset;
  }

  long timestampFor(long requested) {
    return requested == 0 ? now : requested;
  }

  void put(byte[] key, byte[] value) {
    atomic.put(key, value);
  }

  void delete(byte[] key) {
    atomic.delete(key);
  }

  void putHead(Keys keys, Head newHead) {
    head = Optional.of(newHead);
    if (newHead.equals(Head.NONE)) {
      delete(keys.head());
    } else {
      put(keys.head(), newHead.encode());
    }
  }

  Blob putBlob(int slice, Payload payload) {
    var bytes = payload.bytes();
    if (bytes.size() <= PIECE_BYTES) {
      return new Blob(payload, 0, 0, 0);
    }
    requireBlobSize(bytes.size());
    var blob =
        new Blob(
            new Payload(payload.serializerId(), payload.manifest(), Bytes.EMPTY),
            slice,
            nextOffset(),
            (bytes.size() - 1) / PIECE_BYTES + 1);
    addStep(Keys.UNFINISHED_BLOB, Blob.write(new RecordOutput(), blob).toArray());
    var from = bytes.offset();
    for (var key : blob.pieceKeys()) {
      var to = Math.min(from + PIECE_BYTES, bytes.offset() + bytes.size());
      addStep(key, Arrays.copyOfRange(bytes.array(), from, to));
      from = to;
    }
    delete(Keys.UNFINISHED_BLOB);
    return blob;
  }

  /**
   * @throws CommandRefused if no request can store that many bytes
   */
  public static void requireBlobSize(long bytes) {
    if (bytes > MAX_BLOB_BYTES) {
      throw new CommandRefused(
          CommandRefused.Reason.TOO_LARGE,
          "The write has "
              + bytes
              + " bytes; the event store accepts at most "
              + MAX_BLOB_BYTES
              + ". Divide the entity into smaller ones.");
    }
  }

  private void addStep(byte[] key, byte[] value) {
    steps.add(Mutations.builder().put(key, value).build());
  }
}

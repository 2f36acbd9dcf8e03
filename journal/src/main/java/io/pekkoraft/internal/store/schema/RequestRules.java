package io.pekkoraft.internal.store.schema;

import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.EntityRead;
import io.pekkoraft.internal.store.EventRequest.EntityRequest;
import io.pekkoraft.internal.store.EventRequest.GroupRead;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.ProjectionRequest;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.EventRequest.WriterRead;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SizeLimit;
import io.pekkoraft.internal.store.Workload;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.replica.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * The entry point to the rules that determine the results of requests to an event group, and the
 * mutations that the requests cause. An event group is a Raft group that stores a share of the
 * event store's entities. The caller must ensure that no other request for the same persistence id
 * is in progress.
 *
 * <p>A request is processed in two phases, so that the group's <em>writer</em> (the actor that
 * proposes all writes to Raft) never waits for the disk. The first phase reads the stored data and
 * returns a {@link RequestDecision}. It normally runs on a reader thread, unless the writer can use
 * {@link #decideFromHead}. The second phase applies that decision in the writer, because only the
 * writer can assign offsets in commit order. The second phase reads nothing.
 *
 * <p>For example, the first phase of saving a durable state reads the old state and checks its
 * revision. The second phase assigns an offset, and produces the puts and deletes for the state and
 * its index entries.
 */
public final class RequestRules {
  private static final int MAX_BYTES_PER_READ = 1 << 20;

  private RequestRules() {}

  /**
   * Decides an append or a {@link Describe} request if it needs no stored data other than the head
   * record of its persistence id, and returns empty for any other request. The head record ({@link
   * EntityHead}) holds the id's sequence numbers and the revision of its durable state.
   *
   * <p>The writer calls this method on its own thread, which must not be occupied for long. The
   * result is therefore also empty for a large append, because checking it against the size limit
   * requires measuring each of its events.
   *
   * @param repairedAt the offset of the id's last repair, or an upper bound for it
   */
  public static Optional<RequestDecision<?>> decideFromHead(
      IdRequest<?> request, EntityHead head, long repairedAt) {
    if (request instanceof Append append
        && append.repairedAt() >= repairedAt
        && EventRules.follows(append, head)
        && append.workload() == Workload.WRITE) {
      return Optional.of(change -> EventRules.append(append, head, change));
    } else if (request instanceof Describe) {
      return Optional.of(result(head.summary(request.persistenceId())));
    }
    return Optional.empty();
  }

  /**
   * The outcome of the first phase of a request. The decision no longer uses the read handle, so
   * the handle may be closed.
   *
   * @param head the stored head record of the request's persistence id, if the record was read and
   *     the first phase did not reject the request
   * @param repairedAt an upper bound for the offset of the id's last repair, which also holds after
   *     the request has been executed
   */
  public record Decided(RequestDecision<?> decision, Optional<EntityHead> head, long repairedAt) {}

  /**
   * Decides requests from the start of the list, and returns their decisions in the same order. At
   * least one request is decided. The method stops early once it has read about 1 MiB, which limits
   * both the memory that it holds and the time for which it occupies its thread.
   *
   * @param isOnlyGroup true if the event store has only this group. Deleted events are hidden from
   *     their entity at once, but normally stay in the database while a projection still has to
   *     process them. With a single group, the read handle shows the progress of all projections,
   *     so a deletion can immediately remove the events that no projection needs. With several
   *     groups, a background task normally removes the events later
   * @param reservations returns, for the index of a request, the callback that reserves memory
   *     before that request reads a large value; see {@link ReadHandle#reserve}
   */
  public static List<Decided> decideSome(
      List<? extends EventRequest<?>> requests,
      ReadHandle handle,
      ProjectionDecider projections,
      boolean isOnlyGroup,
      IntFunction<LongConsumer> reservations) {
    var decided = new ArrayList<Decided>();
    var metered =
        new MeteredHandle(handle, bytes -> reservations.apply(decided.size()).accept(bytes));
    var shared = projections.forOneHandle();
    while (decided.size() < requests.size() && metered.bytes < MAX_BYTES_PER_READ) {
      decided.add(decide(requests.get(decided.size()), metered, shared, isOnlyGroup));
    }
    return decided;
  }

  /**
   * Returns a wrapper of {@code handle} whose {@link ReadHandle#reserve} method calls {@code
   * reservation}.
   */
  static ReadHandle reserving(ReadHandle handle, LongConsumer reservation) {
    return new MeteredHandle(handle, reservation);
  }

  /**
   * A wrapper of a read handle that counts the bytes read, and passes memory reservations to a
   * callback.
   */
  private static final class MeteredHandle implements ReadHandle {
    private final ReadHandle handle;
    private final LongConsumer reservation;
    private long bytes;

    MeteredHandle(ReadHandle handle, LongConsumer reservation) {
      this.handle = handle;
      this.reservation = reservation;
    }

    @Override
    public void reserve(long size) {
      reservation.accept(size);
    }

    @Override
    public long lastBatch() {
      return handle.lastBatch();
    }

    @Override
    public Optional<byte[]> get(byte[] key) {
      return metered(handle.get(key));
    }

    @Override
    public List<Optional<byte[]>> multiGet(List<byte[]> keys) {
      return handle.multiGet(keys).stream().map(this::metered).toList();
    }

    private Optional<byte[]> metered(Optional<byte[]> value) {
      bytes += value.map(present -> present.length).orElse(0);
      return value;
    }

    @Override
    public void scan(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
      handle.scan(from, to, metered(visitor));
    }

    @Override
    public void scanBackward(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
      handle.scanBackward(from, to, metered(visitor));
    }

    @Override
    public void scanChanging(
        byte[] from, byte[] to, boolean isBackward, BiPredicate<byte[], byte[]> visitor) {
      handle.scanChanging(from, to, isBackward, metered(visitor));
    }

    @Override
    public boolean tryScan(
        byte[] from, byte[] to, int maxSkipped, BiPredicate<byte[], byte[]> visitor) {
      var isComplete = handle.tryScan(from, to, maxSkipped, metered(visitor));
      // If the scan has given up, add an estimate for the deleted keys that it has skipped, because
      // skipping them returns no bytes but takes time.
      bytes += isComplete ? 0 : (long) maxSkipped * from.length;
      return isComplete;
    }

    private BiPredicate<byte[], byte[]> metered(BiPredicate<byte[], byte[]> visitor) {
      return (key, value) -> {
        bytes += key.length + value.length;
        return visitor.test(key, value);
      };
    }
  }

  /**
   * Runs the first phase of a request, which reads the data that the request needs. If the request
   * is rejected, the returned decision throws the reason when it is applied. A disk failure is
   * thrown directly, as a {@link StoreException}.
   */
  public static Decided decide(
      EventRequest<?> request,
      ReadHandle handle,
      ProjectionDecider projections,
      boolean isOnlyGroup) {
    try {
      SizeLimit.check(request);
      return switch (request) {
        case EntityRequest<?> ofEntity ->
            decideForEntity(ofEntity, handle, projections, isOnlyGroup);
        case ProjectionRequest<?> ofProjection ->
            withoutHead(projections.decide(ofProjection, handle));
        case GroupRead<?> read -> withoutHead(result(new GroupReads(handle).answer(read)));
        case WriterRead<?> _ ->
            throw new IllegalArgumentException("Only a writer can answer " + request + ".");
      };
    } catch (SequenceConflict | CommandRefused | Overloaded refusal) {
      return withoutHead(refusal(refusal));
    } catch (StoreException diskFailure) {
      // Do not turn a disk failure into a rejection, because a retry or another leader may still be
      // able to serve the request.
      throw diskFailure;
      // Fail only this request, because an unreadable record must not fail the requests of other
      // ids.
    } catch (RuntimeException e) {
      return withoutHead(
          refusal(new CommandFailed("The event store can't read a record: " + e, e)));
    }
  }

  private static RequestDecision<?> refusal(RuntimeException reason) {
    return change -> {
      throw reason;
    };
  }

  private static Decided decideForEntity(
      EntityRequest<?> request,
      ReadHandle handle,
      ProjectionDecider projections,
      boolean isOnlyGroup) {
    var id = request.persistenceId();
    var projection = ProjectionIds.nameOf(id);
    if (projection.isPresent()) {
      if (request instanceof Sweep) {
        return withoutHead(projections.sweep(projection.get(), handle));
      }
      // A projection can keep its offsets and the rows of its read model in the event store,
      // under a reserved persistence id. The only entity request that is allowed for this id is a
      // sweep, which removes deleted keys in the background. Both entities and projections mark a
      // pending sweep with a key that is derived from the id. An entity request such as a purge
      // would remove the projection's mark, and the projection's deleted rows would then not be
      // swept.
      throw new SequenceConflict(id + " is a projection, not an entity.");
    }
    var head = EntityHead.require(handle, id);
    Supplier<DeletionHolds> holds =
        () -> isOnlyGroup ? projections.holds(handle) : DeletionHolds.UNKNOWN;
    // Any other request may itself be a repair, whose offset is not assigned yet.
    var repairedAt =
        request instanceof EntityRead || request instanceof Append
            ? RepairFence.repairedAt(new Keys(id), handle)
            : Long.MAX_VALUE;
    var decision =
        decideFromHead(request, head, repairedAt)
            .orElseGet(() -> new EntityRules(id, head, handle, holds).decide(request));
    return new Decided(decision, Optional.of(head), repairedAt);
  }

  private static Decided withoutHead(RequestDecision<?> decision) {
    return new Decided(decision, Optional.empty(), Long.MAX_VALUE);
  }

  /** Returns a decision that changes nothing and returns {@code result}. */
  public static RequestDecision<?> result(Object result) {
    return change -> result;
  }
}

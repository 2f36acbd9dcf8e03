package io.pekkoraft.internal.store.schema;

import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.EntityRequest;
import io.pekkoraft.internal.store.EventRequest.GroupRead;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.ProjectionRequest;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.EventRequest.WriterRead;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.RequestHandler;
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

/**
 * Decides the requests. The caller ensures that no other request of the same id is under way.
 *
 * <p>A rule has two halves. The first reads the store, on a reader thread, and returns a {@link
 * RequestDecision}. The second, that decision, runs in the writer: only there are offsets assigned
 * in the order of the commits. It reads nothing, so the writer never waits for the disk.
 */
public final class RequestRules {
  private static final int MAX_BYTES_PER_READ = 1 << 20;

  private RequestRules() {}

  /**
   * Decides a request that needs nothing but the head; empty for the others. The writer calls it on
   * its own thread, so a large append, which takes long to measure, is not among them.
   */
  public static Optional<RequestDecision<?>> decideFromHead(IdRequest<?> request, EntityHead head) {
    if (request instanceof Append append
        && EventRules.follows(append, head)
        && append.workload() == Workload.WRITE) {
      return Optional.of(change -> EventRules.append(append, head, change));
    } else if (request instanceof Describe) {
      return Optional.of(result(head.summary(request.persistenceId())));
    }
    return Optional.empty();
  }

  /**
   * A decision that no longer needs the read handle.
   *
   * @param head the stored head of the request's id, if it was read
   */
  public record Decided(RequestDecision<?> decision, Optional<EntityHead> head) {}

  /**
   * Decides the first requests, at least one. It stops early when it has read much, so that it
   * holds little memory, and its thread only briefly.
   *
   * @param isOnlyGroup whether the read handle has all projections, so that a deletion can sweep at
   *     once what they have processed
   * @param reservations the {@link ReadHandle#reserve} of each request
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
    while (decided.size() < requests.size() && metered.bytes < MAX_BYTES_PER_READ) {
      decided.add(decide(requests.get(decided.size()), metered, projections, isOnlyGroup));
    }
    return decided;
  }

  /** Returns a handle that calls {@code reservation} as its {@link ReadHandle#reserve}. */
  static ReadHandle reserving(ReadHandle handle, LongConsumer reservation) {
    return new MeteredHandle(handle, reservation);
  }

  /** Counts the bytes that are read. */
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
      // Passing deleted keys returns no bytes, but takes time.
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

  /** Reads what the request needs. The decision of a refused request throws the reason. */
  public static Decided decide(
      EventRequest<?> request,
      ReadHandle handle,
      ProjectionDecider projections,
      boolean isOnlyGroup) {
    try {
      SizeLimit.check(request);
      return request.accept(new Families(handle, projections, isOnlyGroup));

    } catch (SequenceConflict | CommandRefused | Overloaded refusal) {
      return withoutHead(refusal(refusal));
    } catch (StoreException diskFailure) {
      // It says nothing about the request, which another attempt or leader may serve.
      throw diskFailure;
    } catch (RuntimeException e) { // An unreadable record must not fail the requests of other ids.
      return withoutHead(
          refusal(new CommandFailed("The event store can't read a record: " + e, e)));
    }
  }

  private static RequestDecision<?> refusal(RuntimeException reason) {
    return change -> {
      throw reason;
    };
  }

  /** Passes a request to the rules of its family. */
  private record Families(ReadHandle handle, ProjectionDecider projections, boolean isOnlyGroup)
      implements RequestHandler<Decided> {
    @Override
    public Decided entityRequest(EntityRequest<?> request) {
      var id = request.persistenceId();
      var projection = ProjectionIds.nameOf(id);
      if (projection.isPresent()) {
        if (request instanceof Sweep) {
          return withoutHead(projections.sweep(projection.get(), handle));
        }
        // A deletion would remove the sweep mark, and cleared rows would stay for good.
        throw new SequenceConflict(id + " is a projection, not an entity.");
      }
      var head = EntityHead.require(handle, id);
      var decision =
          decideFromHead(request, head)
              .orElseGet(() -> request.decideBy(new EntityRules(id, head, handle, this::holds)));
      return new Decided(decision, Optional.of(head));
    }

    private DeletionHolds holds() {
      return isOnlyGroup ? projections.holds(handle) : DeletionHolds.UNKNOWN;
    }

    @Override
    public Decided projectionRequest(ProjectionRequest<?> request) {
      return withoutHead(projections.decide(request, handle));
    }

    @Override
    public Decided groupRead(GroupRead<?> request) {
      return withoutHead(result(request.answerBy(new GroupReads(handle))));
    }

    @Override
    public Decided writerRead(WriterRead<?> request) {
      throw new IllegalArgumentException("Only a writer can answer " + request + ".");
    }
  }

  private static Decided withoutHead(RequestDecision<?> decision) {
    return new Decided(decision, Optional.empty());
  }

  /** A decision that changes nothing, and returns {@code result}. */
  public static RequestDecision<?> result(Object result) {
    return change -> result;
  }
}

package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEntity;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteState;
import io.pekkoraft.internal.eventstore.EventRequest.Describe;
import io.pekkoraft.internal.eventstore.EventRequest.Fetch;
import io.pekkoraft.internal.eventstore.EventRequest.FindTime;
import io.pekkoraft.internal.eventstore.EventRequest.IdRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Inspect;
import io.pekkoraft.internal.eventstore.EventRequest.ListIds;
import io.pekkoraft.internal.eventstore.EventRequest.ListNamespaces;
import io.pekkoraft.internal.eventstore.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.LoadState;
import io.pekkoraft.internal.eventstore.EventRequest.Prune;
import io.pekkoraft.internal.eventstore.EventRequest.Purge;
import io.pekkoraft.internal.eventstore.EventRequest.Recover;
import io.pekkoraft.internal.eventstore.EventRequest.ReplaceEvent;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.EventRequest.ResetNumbers;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.EventRequest.Sweep;
import io.pekkoraft.internal.eventstore.EventRequest.Undelete;
import io.pekkoraft.internal.eventstore.Holds;
import io.pekkoraft.internal.eventstore.IdSummary;
import io.pekkoraft.internal.eventstore.ImportRequests.ImportHead;
import io.pekkoraft.internal.eventstore.ImportRequests.ImportSlice;
import io.pekkoraft.internal.eventstore.Loaded;
import io.pekkoraft.internal.eventstore.ProjectionRequests;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.SizeLimit;
import io.pekkoraft.internal.eventstore.SnapshotRecord;
import io.pekkoraft.internal.eventstore.Workload;
import io.pekkoraft.internal.eventstore.replica.ReadHandle;
import io.pekkoraft.internal.eventstore.replica.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Decides the requests. The caller ensures that no other request of the same id is under way.
 *
 * <p>A rule has two halves. The first reads the store, on a reader thread, and returns a {@link
 * Decision}. The second, that decision, runs in the writer: only there are offsets assigned in the
 * order of the commits. It reads nothing, so the writer never waits for the disk.
 */
public final class RequestRules {
  private static final int MAX_BYTES_PER_READ = 1 << 20;

  private RequestRules() {}

  /**
   * Decides a request that needs nothing but the head; empty for the others. The writer calls it on
   * its own thread, so a large append, which takes long to measure, is not among them.
   */
  public static Optional<Decision<?>> decideFromHead(IdRequest<?> request, Head head) {
    if (request instanceof Append append
        && Events.follows(append, head)
        && Workload.of(append) == Workload.WRITE) {
      return Optional.of(change -> Events.append(append, head, change));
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
  public record Decided(Decision<?> decision, Optional<Head> head) {}

  /**
   * Decides the first requests, at least one. It stops early when it has read much, so that it
   * holds little memory, and its thread only briefly.
   */
  public static List<Decided> decideSome(
      List<? extends EventRequest<?>> requests, ReadHandle handle) {
    return decideSome(requests, handle, /* isOnlyGroup= */ true, index -> bytes -> {});
  }

  /**
   * @param isOnlyGroup whether the read handle has all projections, so that a deletion can sweep at
   *     once what they have processed
   * @param reservations the {@link ReadHandle#reserve} of each request
   */
  public static List<Decided> decideSome(
      List<? extends EventRequest<?>> requests,
      ReadHandle handle,
      boolean isOnlyGroup,
      IntFunction<LongConsumer> reservations) {
    var decided = new ArrayList<Decided>();
    var metered =
        new MeteredHandle(handle, bytes -> reservations.apply(decided.size()).accept(bytes));
    while (decided.size() < requests.size() && metered.bytes < MAX_BYTES_PER_READ) {
      decided.add(decide(requests.get(decided.size()), metered, isOnlyGroup));
    }
    return decided;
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

  static Decided decide(EventRequest<?> request, ReadHandle handle) {
    return decide(request, handle, /* isOnlyGroup= */ true);
  }

  /** Reads what the request needs. The decision of a refused request throws the reason. */
  static Decided decide(EventRequest<?> request, ReadHandle handle, boolean isOnlyGroup) {
    try {
      SizeLimit.check(request);
      var ofProjection = ProjectionRules.decide(request, handle);
      if (ofProjection.isPresent()) {
        return new Decided(ofProjection.get(), Optional.empty());
      }
      if (request instanceof IdRequest<?> ofId) {
        if (ProjectionRequests.nameOf(ofId.persistenceId()).isPresent()) {
          // A deletion would remove the sweep mark, and cleared rows would stay for good.
          throw new SequenceConflict(ofId.persistenceId() + " is a projection, not an entity.");
        }
        var head = Head.require(handle, ofId.persistenceId());
        Supplier<Holds> holds =
            () -> isOnlyGroup ? Holds.of(ProjectionRules.list(handle)) : Holds.UNKNOWN;
        return new Decided(
            decideFromHead(ofId, head).orElseGet(() -> decide(ofId, head, handle, holds)),
            Optional.of(head));
      }
      if (request instanceof ListNamespaces namespaces) {
        return new Decided(result(NamespaceScan.read(namespaces, handle)), Optional.empty());
      }
      if (request instanceof FindTime time) {
        return new Decided(result(TimeSearch.read(time, handle)), Optional.empty());
      }
      if (request instanceof Fetch fetch) {
        return new Decided(result(FeedScan.read(fetch, handle)), Optional.empty());
      }
      return new Decided(result(list((ListIds) request, handle)), Optional.empty());
    } catch (SequenceConflict | CommandRefused | Overloaded refusal) {
      return new Decided(refusal(refusal), Optional.empty());
    } catch (StoreException diskFailure) {
      // It says nothing about the request, which another attempt or leader may serve.
      throw diskFailure;
    } catch (RuntimeException e) { // An unreadable record must not fail the requests of other ids.
      return new Decided(
          refusal(new CommandFailed("The event store can't read a record: " + e, e)),
          Optional.empty());
    }
  }

  private static Decision<?> refusal(RuntimeException reason) {
    return change -> {
      throw reason;
    };
  }

  private static Decision<?> decide(
      IdRequest<?> request, Head head, ReadHandle handle, Supplier<Holds> holds) {
    var id = request.persistenceId();
    if (request instanceof Append append) {
      return Events.follows(append, head)
          ? Events.appendLarge(append, head)
          : result(Events.requireRepetition(append, head, handle));
    } else if (request instanceof Recover recover) {
      var snapshot = Snapshots.load(id, recover.criteria(), head, handle);
      var page = Events.replaySmall(after(id, snapshot), head, handle);
      return result(new Loaded(snapshot, page, RepairFence.repairedAt(new Keys(id), handle)));
    } else if (request instanceof Replay replay) {
      return result(Events.replay(replay, head, handle));
    } else if (request instanceof LoadSnapshot load) {
      return result(Snapshots.load(id, load.criteria(), head, handle));
    } else if (request instanceof SaveSnapshot save) {
      RepairFence.requireCurrent(save, handle);
      return Snapshots.save(save, head, handle);
    } else if (request instanceof DeleteSnapshots delete) {
      RepairFence.requireCurrent(delete, handle);
      return Snapshots.delete(delete, handle);
    } else if (request instanceof LoadState) {
      return result(States.read(id, head, handle).map(stored -> stored.load(handle)));
    } else if (request instanceof SaveState save) {
      return States.save(save, head, handle);
    } else if (request instanceof DeleteState delete) {
      RepairFence.requireCurrent(delete, handle);
      return States.save(States.tombstone(id, delete.revision(), delete.writeId()), head, handle);
    } else if (request instanceof DeleteEvents delete) {
      RepairFence.requireCurrent(delete, handle);
      return new Deletion(id, head, handle, holds).ofEvents(delete.toSequenceNr());
    } else if (request instanceof DeleteEntity delete) {
      return new Deletion(id, head, handle, holds).ofEntity(delete);
    } else if (request instanceof Prune prune) {
      return new Deletion(id, head, handle, holds).prune(prune);
    } else if (request instanceof ResetNumbers reset) {
      return new Deletion(id, head, handle, holds).reset(reset);
    } else if (request instanceof Inspect inspect) {
      return result(new Inspection(id, head, handle).read(inspect.events()));
    } else if (request instanceof ReplaceEvent replace) {
      return Replacement.decide(replace, head, handle);
    } else if (request instanceof Undelete undelete) {
      return Undeletion.decide(undelete, head, handle);
    } else if (request instanceof ImportSlice slice) {
      return Imports.decide(slice);
    } else if (request instanceof ImportHead numbers) {
      return Imports.decide(numbers, head);
    } else if (request instanceof Purge) {
      return new Deletion(id, head, handle, () -> Holds.EXPIRED).purge();
    } else if (request instanceof Sweep sweep) {
      return new Deletion(id, head, handle, () -> sweep.holds().orElseGet(holds)).resume();
    }
    throw new IllegalArgumentException("There is no rule for " + request + ".");
  }

  private static Replay after(String id, Optional<SnapshotRecord> snapshot) {
    var from = snapshot.map(SnapshotRecord::sequenceNr).orElse(0L) + 1;
    return new Replay(id, from, Long.MAX_VALUE, Long.MAX_VALUE);
  }

  private static List<IdSummary> list(ListIds request, ReadHandle handle) {
    var ids = new ArrayList<IdSummary>();
    for (var slice = request.slice();
        slice <= request.lastSlice() && ids.size() < request.limit();
        slice++) {
      var from = Keys.heads(slice, request.prefix());
      var to = Keys.endOf(from);
      if (slice == request.slice() && !request.after().isEmpty()) {
        from = Keys.after(Keys.heads(slice, request.after()));
      }
      handle.scan(
          from,
          to,
          (key, value) -> {
            ids.add(Head.decode(value).summary(Keys.idOf(key)));
            return ids.size() < request.limit();
          });
    }
    return ids;
  }

  static Decision<?> result(Object result) {
    return change -> result;
  }
}

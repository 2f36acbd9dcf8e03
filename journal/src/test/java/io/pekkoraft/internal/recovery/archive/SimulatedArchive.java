package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.apache.pekko.actor.setup.Setup;

/**
 * The in-memory archive location to which simulated nodes write. A simulation can inject faults
 * into the location, and can restore from it.
 */
public final class SimulatedArchive {
  /** So small that a round after an outage needs several pages and segments. */
  private static final int SEGMENT_BYTES = 16 << 10;

  private final MemoryStore store = new MemoryStore();

  /** The same objects without faults, also while the mount is away. */
  private final MemoryStore intact = new MemoryStore();

  /** The record of each data directory, by its id. */
  private final Map<String, LastSeenSegment.Saved> records = new HashMap<>();

  private final Map<String, AtomicReference<DurableWriteGate.Mark>> marks = new HashMap<>();

  private final List<Runnable> lateUploads = new ArrayList<>();
  private final List<Runnable> repairs = new ArrayList<>();

  /**
   * The result of a restore.
   *
   * @param offset it should have the writes up to this one
   * @param lastBatches for each group, the last batch that it has as a whole
   */
  public record Restored(long offset, List<Long> lastBatches, List<? extends ReadHandle> groups) {}

  public SimulatedArchive() {
    intact.objects = store.objects;
  }

  /** For the actor system of a node. */
  public Setup setupFor(String node, String dataDirId) {
    return new ArchiveNode.Simulated(
        store,
        () ->
            new LastSeenSegment(
                store.absoluteLocation(),
                new LastSeenSegment.Identity(List.of(node), "/data"),
                Optional.ofNullable(records.get(dataDirId)),
                saved -> records.put(dataDirId, saved)),
        marks.computeIfAbsent(dataDirId, id -> new AtomicReference<>(DurableWriteGate.Mark.NONE)),
        SEGMENT_BYTES);
  }

  /** The location with all its faults, for the commands of an operator. */
  public ObjectStore store() {
    return store;
  }

  // Faults. Each lasts until heal().

  /** Asked before and after each access, so a request that fails may have had its effect. */
  public void failWhen(BooleanSupplier fails) {
    store.hook =
        () -> {
          if (fails.getAsBoolean()) {
            throw store.failure("", new IOException("away"));
          }
        };
  }

  /** The chosen uploads stall until they time out, and reach the server at the end of the fault. */
  public void delayUploadsWhen(BooleanSupplier isDelayed) {
    store.upload =
        upload -> {
          if (isDelayed.getAsBoolean()) {
            lateUploads.add(upload);
            throw store.failure("", new IOException("timed out"));
          }
          upload.run();
        };
  }

  /** The chosen uploads take effect, but their replies are lost. */
  public void loseRepliesWhen(BooleanSupplier isLost) {
    store.upload =
        upload -> {
          upload.run();
          if (isLost.getAsBoolean()) {
            throw store.failure("", new IOException("connection reset"));
          }
        };
  }

  /** The chosen conditional writes are rejected with status 409, although the name may be free. */
  public void conflictWhen(BooleanSupplier conflicts) {
    store.conflicts = conflicts;
  }

  /** Each client keeps missing the objects that it has looked for in vain, as on NFS. */
  public void cacheAbsentNames(Supplier<Optional<?>> client) {
    store.cachingClient = client;
  }

  /** Lasts for the whole run, because it is a property of the server. */
  public void ignoreConditionalWrites() {
    store.ignoresConditions = true;
  }

  /** The nodes see an empty directory, and what they write there is lost. */
  public void unmount() {
    store.objects = new TreeMap<>();
  }

  /** Flips a bit of an object. */
  public void corrupt(String name, RandomGenerator random) {
    var original = intact.objects.get(name);
    if (original.length > 0) {
      var corrupt = original.clone();
      corrupt[random.nextInt(corrupt.length)] ^= (byte) (1 << random.nextInt(Byte.SIZE));
      intact.objects.put(name, corrupt);
      repairs.add(0, () -> intact.objects.replace(name, corrupt, original));
    }
  }

  public void spoilListings() {
    store.isListed = name -> name.hashCode() % 2 == 0;
    store.listsDeleted = true;
  }

  public void heal() {
    store.objects = intact.objects;
    store.hook = () -> {};
    store.upload = Runnable::run;
    store.isListed = name -> true;
    store.conflicts = () -> false;
    store.cachingClient = Optional::empty;
    store.expireCaches();
    lateUploads.forEach(Runnable::run);
    lateUploads.clear();
    repairs.forEach(Runnable::run);
    repairs.clear();
  }

  // What a restore finds.

  public Archive archive() {
    return new Archive(intact);
  }

  public Restored restore(Instant time) {
    var steps = archive().planner().to(RestorePoint.at(time));
    var groups = ModelCluster.restore(steps);
    var lastBatches = steps.positions().stream().map(BatchPosition::batch).toList();
    return new Restored(steps.offset(), lastBatches, groups);
  }

  /**
   * The offset up to which a promotion without force would have the writes; empty if it is refused.
   */
  public Optional<Long> finalOffset() {
    return new ArchivedStops(archive())
        .finalSegment()
        .map(end -> archive().catalog(end.object()).end().offset());
  }

  /** The names of the objects that contain a text. */
  public List<String> named(String part) {
    return intact.named(part);
  }
}

package io.pekkoraft.internal.store.transfer;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.JobActor;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.core.transport.node.TypedService.Empty;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Checkpoint;
import io.pekkoraft.internal.store.replica.Checkpoint.Purpose;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.RetainedBatches;
import io.pekkoraft.internal.store.transfer.CheckpointHolder.Handle;
import io.pekkoraft.internal.store.transfer.CheckpointHolder.Mismatch;
import io.pekkoraft.internal.store.transfer.CheckpointHolder.Open;
import io.pekkoraft.internal.store.transfer.CheckpointHolder.Read;
import io.pekkoraft.internal.store.transfer.CheckpointHolder.ReadBatches;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Opens checkpoints on any node, and serves those of this node. Copies and backups both read
 * through it: first the files of a checkpoint, and then the batches that its replica has applied
 * since. Each request names all that it needs, so it can be repeated. Thread-safe, and never
 * blocks.
 */
public final class CheckpointService {
  /** The most bytes of a file that one request reads. They fit into the smallest frame. */
  public static final int READ_BYTES = 960 << 10;

  /** A checkpoint for a backup is deleted when it has had no request for this long. */
  public static final Duration LEASE = CheckpointLeases.SHORT;

  /** To open a checkpoint, the holder flushes the replica, and links all of its files. */
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Network network;
  private final Executor blocking;
  private final Optional<CheckpointHolder> holder;
  private final Endpoint<Open, Checkpoint> opening;
  private final Endpoint<Read, byte[]> reading;
  private final Endpoint<ReadBatches, RetainedBatches.Page> readingBatches;
  private final Endpoint<Mismatch, Empty> reporting;
  private final Endpoint<Handle, Empty> renewal;
  private final Endpoint<Handle, Empty> closing;

  /** Connects the nodes. The simulation of a single group has no {@link RaftNode}. */
  public interface Network {
    /** Begins to answer one kind of request, and returns the way to send it. */
    <Q, R> Endpoint<Q, R> serve(
        String name, Class<Q> request, Class<R> reply, Function<Q, CompletionStage<R>> handler);
  }

  /** Gives up on a reply before {@link #TIMEOUT}. */
  interface Limit {
    Limit NONE = new Limit() {};

    default <R> CompletableFuture<R> on(CompletableFuture<R> reply) {
      return reply;
    }
  }

  /** See {@link TypedService#call}. */
  public interface Endpoint<Q, R> {
    CompletableFuture<R> call(Optional<Address> node, Q request, Duration timeout);
  }

  /**
   * @param store empty on a node without a data directory
   */
  public CheckpointService(ActorSystem<?> system, Network network, Optional<NodeStore> store) {
    this(network, RaftDispatchers.blocking(system), store.map(own -> startHolder(system, own)));
  }

  CheckpointService(Network network, Executor blocking, Optional<CheckpointHolder> holder) {
    this.network = network;
    this.blocking = blocking;
    this.holder = holder;
    this.opening = serve("open", Open.class, Checkpoint.class, CheckpointHolder::open);
    this.reading = serve("read", Read.class, byte[].class, CheckpointHolder::read);
    this.readingBatches =
        serve(
            "batches",
            ReadBatches.class,
            RetainedBatches.Page.class,
            CheckpointHolder::batchesAfter);
    this.reporting = serveAction("mismatch", Mismatch.class, CheckpointHolder::checkMismatch);
    this.renewal = serveAction("renew", Handle.class, CheckpointHolder::renew);
    this.closing = serveAction("close", Handle.class, CheckpointHolder::close);
  }

  /**
   * @param node empty without a cluster
   */
  public static Network networkOf(Optional<RaftNode> node) {
    return new Network() {
      @Override
      public <Q, R> Endpoint<Q, R> serve(
          String name, Class<Q> request, Class<R> reply, Function<Q, CompletionStage<R>> handler) {
        return new TypedService<>(node, name, request, reply, handler)::call;
      }
    };
  }

  private static CheckpointHolder startHolder(ActorSystem<?> system, NodeStore store) {
    var job = new CheckpointLeases(store, SystemClock.of(system));
    var leases = new JobActor<>(system, "raft-checkpoint-leases", job);
    return new CheckpointHolder(
        store,
        action ->
            leases.call(
                it -> {
                  action.accept(it);
                  return new Empty();
                }));
  }

  private <Q, R> Endpoint<Q, R> serve(
      String name, Class<Q> request, Class<R> reply, BiFunction<CheckpointHolder, Q, R> handler) {
    return network.serve(
        "raft-checkpoint-" + name + "/1",
        request,
        reply,
        it -> CompletableFuture.supplyAsync(() -> handler.apply(requireHolder(), it), blocking));
  }

  private <Q> Endpoint<Q, Empty> serveAction(
      String name, Class<Q> request, BiConsumer<CheckpointHolder, Q> action) {
    return serve(
        name,
        request,
        Empty.class,
        (own, it) -> {
          action.accept(own, it);
          return new Empty();
        });
  }

  private CheckpointHolder requireHolder() {
    return holder.orElseThrow(() -> new IllegalStateException("the node has no data directory"));
  }

  /**
   * Makes a checkpoint of a replica for a backup. Writes go on meanwhile.
   *
   * @param group its number
   * @param node that of {@code peer}; empty without a cluster
   */
  public CompletableFuture<RemoteCheckpoint> open(int group, PeerId peer, Optional<Address> node) {
    var request = new Open(Placement.groupName(group), peer, Purpose.BACKUP, Optional.empty());
    return open(request, node, Limit.NONE);
  }

  /**
   * @param limit of this request, and of each later one
   */
  CompletableFuture<RemoteCheckpoint> open(Open request, Optional<Address> node, Limit limit) {
    return limit
        .on(opening.call(node, request, TIMEOUT))
        .thenApply(manifest -> new RemoteCheckpoint(manifest, node, limit));
  }

  /**
   * Has a checkpoint of this node deleted once its reader has sent no request for this long. The
   * next request restores the full lease, so the caller must repeat this call while it waits.
   */
  public void shortenLease(Checkpoint own, Duration duration) {
    requireHolder().shortenLease(Handle.of(own), duration);
  }

  /** A checkpoint that was opened earlier, and may be gone. */
  RemoteCheckpoint attach(Checkpoint manifest, Optional<Address> node) {
    return new RemoteCheckpoint(manifest, node, Limit.NONE);
  }

  /**
   * A checkpoint that a node holds, as its reader sees it. Close it in any case. Each request
   * renews its lease, and fails with the reason if it is gone.
   */
  public final class RemoteCheckpoint implements AutoCloseable {
    private final Checkpoint manifest;
    private final Handle handle;
    private final Optional<Address> node;
    private final Limit limit;

    private RemoteCheckpoint(Checkpoint manifest, Optional<Address> node, Limit limit) {
      this.manifest = manifest;
      this.handle = Handle.of(manifest);
      this.node = node;
      this.limit = limit;
    }

    public Checkpoint manifest() {
      return manifest;
    }

    boolean isSameAs(RemoteCheckpoint other) {
      return handle.equals(other.handle);
    }

    /**
     * Reads a file of the manifest. The caller must compare its checksum, and {@linkplain
     * #reportMismatch report} a wrong one.
     */
    public FileReader reader(String file) {
      return new FileReader(
          manifest.file(file).orElseThrow().size(),
          (offset, length) ->
              limit
                  .on(reading.call(node, new Read(handle, file, offset, length), TIMEOUT))
                  .thenApply(Bytes::wrap));
    }

    /**
     * The batches that follow a position, which is that of the checkpoint or a later one. The page
     * is empty if the replica has applied none. Fails unless the digests show that they continue
     * exactly this position.
     *
     * @param maxBytes about the size of a full page; at most 512 KiB
     */
    public CompletableFuture<RetainedBatches.Page> batchesAfter(BatchPosition after, int maxBytes) {
      return limit
          .on(readingBatches.call(node, new ReadBatches(handle, after, maxBytes), TIMEOUT))
          .thenApply(page -> requireContinues(after, page));
    }

    private RetainedBatches.Page requireContinues(BatchPosition after, RetainedBatches.Page page) {
      if (after.after(page.batches()).digest() != page.digest()) {
        close();
        throw new IllegalStateException(
            "its batches after batch " + after.batch() + " are damaged, or have another history");
      }
      return page;
    }

    /**
     * Has the holder read a file again. If it is damaged there, the holder deletes the checkpoint,
     * and quarantines its replica if that still uses the file.
     */
    public CompletableFuture<?> reportMismatch(String file) {
      return reporting.call(node, new Mismatch(handle, file), TIMEOUT);
    }

    /** Keeps a checkpoint that is not being read for another {@link #LEASE}. */
    public void renew() {
      renewal.call(node, handle, TIMEOUT);
    }

    @Override
    public void close() {
      closing.call(node, handle, TIMEOUT);
    }
  }
}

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
 * Opens and reads checkpoints on any node, and serves the checkpoints of this node to other nodes.
 * A checkpoint consists of the files of an event store replica's database as of one batch of
 * writes. Its <em>manifest</em> ({@link Checkpoint}) lists these files. Each checkpoint has a
 * <em>lease</em>, which the reader's requests renew. The serving node deletes the checkpoint when
 * the lease expires.
 *
 * <p>The reader is either a backup, or a node that copies a replica from another node. It reads the
 * files of a checkpoint, and also the batches that the replica has applied since the checkpoint was
 * created. Each request is self-contained, so it can be retried. {@link CheckpointHolder} handles
 * the requests on the serving node.
 *
 * <p>This class is thread-safe and never blocks.
 */
public final class CheckpointService {
  /**
   * The maximum number of bytes of a file that one request reads. A reply of this size fits into a
   * network frame even with the smallest allowed frame size.
   */
  public static final int READ_BYTES = 960 << 10;

  /**
   * The lease duration of a checkpoint for a backup. The checkpoint is deleted when it has received
   * no request for this long.
   */
  public static final Duration LEASE = CheckpointLeases.SHORT;

  /**
   * The timeout of each request. It is long because the serving node must flush the replica and
   * hard-link its table files in order to create a checkpoint.
   */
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

  /**
   * Carries the service's requests between nodes. This is an interface because the tests that
   * simulate a single group have no {@link RaftNode}, and supply their own implementation.
   */
  public interface Network {
    /**
     * Registers the handler for one kind of request on this node, and returns an endpoint for
     * sending such requests to any node.
     */
    <Q, R> Endpoint<Q, R> serve(
        String name, Class<Q> request, Class<R> reply, Function<Q, CompletionStage<R>> handler);
  }

  /**
   * An additional timeout, with which a reader can stop waiting for a reply before {@link #TIMEOUT}
   * has expired.
   */
  interface Limit {
    Limit NONE = new Limit() {};

    default <R> CompletableFuture<R> on(CompletableFuture<R> reply) {
      return reply;
    }
  }

  /**
   * Sends one kind of request to a node, or to this node if the address is empty. See {@link
   * TypedService#call}.
   */
  public interface Endpoint<Q, R> {
    CompletableFuture<R> call(Optional<Address> node, Q request, Duration timeout);
  }

  /**
   * Creates the service, and starts to answer requests on this node.
   *
   * @param store the replicas of this node, or empty if the node has no data directory (the
   *     directory in which a node stores its replicas)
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
   * Returns a network that sends requests through a {@link TypedService}.
   *
   * @param node this node, or empty if there is no cluster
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
            leases.call(it -> {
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
   * Creates a checkpoint of a replica for a backup. The group continues to accept writes in the
   * meantime.
   *
   * @param group the number of the replica's Raft group within the event store
   * @param node the node on which {@code peer} runs, or empty if there is no cluster
   */
  public CompletableFuture<RemoteCheckpoint> open(int group, PeerId peer, Optional<Address> node) {
    var request = new Open(Placement.groupName(group), peer, Purpose.BACKUP, Optional.empty());
    return open(request, node, Limit.NONE);
  }

  /**
   * Opens a checkpoint on the given node. If {@code request} names a checkpoint that the reader
   * opened earlier and that still exists, the node returns that checkpoint. Otherwise it creates a
   * new one.
   *
   * @param limit the additional timeout for this request, and for later reads of the checkpoint's
   *     files and batches
   */
  CompletableFuture<RemoteCheckpoint> open(Open request, Optional<Address> node, Limit limit) {
    return limit
        .on(opening.call(node, request, TIMEOUT))
        .thenApply(manifest -> new RemoteCheckpoint(manifest, node, limit));
  }

  /**
   * Shortens the lease of a checkpoint on this node, so that the checkpoint is deleted once its
   * reader has sent no request for {@code duration}. The reader's next request restores the full
   * lease, so the caller must repeat this call for as long as it waits for the deletion.
   */
  public void shortenLease(Checkpoint own, Duration duration) {
    requireHolder().shortenLease(Handle.of(own), duration);
  }

  /**
   * Returns a reference to a checkpoint that was opened earlier. No request is sent, so the
   * checkpoint may no longer exist.
   */
  RemoteCheckpoint attach(Checkpoint manifest, Optional<Address> node) {
    return new RemoteCheckpoint(manifest, node, Limit.NONE);
  }

  /**
   * The reader's reference to a checkpoint on some node. Each request renews the checkpoint's
   * lease. A read fails with an explanation if the checkpoint has been deleted. The reader must
   * close the reference when it is done, even after a failure.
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
     * Returns a reader for one of the files that the manifest lists. The caller must verify the
     * file's checksum, and {@linkplain #reportMismatch report} a mismatch.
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
     * Reads a page of the batches that the replica has applied after a position. The page is empty
     * if the replica has applied no later batch.
     *
     * <p>A position includes a running hash of all batches up to it. This method uses the hash to
     * check that the page continues exactly from the given position. If the check fails, the
     * checkpoint is closed and the future fails.
     *
     * @param after the position of the checkpoint, or a later position
     * @param maxBytes the approximate size of a full page, at most 512 KiB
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
            "the write batches that the source replica has sent after batch "
                + after.batch()
                + " are damaged, or belong to a different history of the group");
      }
      return page;
    }

    /**
     * Reports that a file arrived with a wrong checksum, which makes the serving node read the file
     * again. If the file is corrupt there too, that node deletes the checkpoint. The file may be a
     * hard link to a file that the replica's database still uses. In that case, the node also marks
     * the replica as damaged, which stops the replica.
     */
    public CompletableFuture<?> reportMismatch(String file) {
      return reporting.call(node, new Mismatch(handle, file), TIMEOUT);
    }

    /**
     * Renews the lease without reading, which keeps the checkpoint of a backup for another {@link
     * #LEASE}.
     */
    public void renew() {
      renewal.call(node, handle, TIMEOUT);
    }

    @Override
    public void close() {
      closing.call(node, handle, TIMEOUT);
    }
  }
}

package io.pekkoraft.internal.store.transfer;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Causes;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.Stages;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.core.transport.node.TypedService.Empty;
import io.pekkoraft.internal.store.replica.CompressedPage;
import io.pekkoraft.internal.store.replica.HeldHandles;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.PinnedHandle;
import io.pekkoraft.internal.store.replica.PinnedHandle.Page;
import io.pekkoraft.internal.store.scrub.ReadCheck;
import io.pekkoraft.internal.store.scrub.Scrub;
import io.pekkoraft.internal.store.writer.EventWriters;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/** Opens read handles on any node, and holds those of this node for their readers. Thread-safe. */
public final class ReadHandleService {
  /** The longest pause of a writer. It ends by a local timer, because the reader may die. */
  public static final Duration MAX_PAUSE = Duration.ofMillis(800);

  /** A read handle is closed when it has had no request for this long. */
  public static final Duration LEASE = Duration.ofSeconds(60);

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final ActorSystem<?> system;
  private final EventWriters writers;
  private final Optional<Scrub> scrub;
  private final Executor blocking;
  private final HeldHandles<Lent> handles;
  private final TypedService<Open, Opened> opening;
  private final TypedService<Read, ReadReply> reading;
  private final TypedService<Long, Empty> renewal;
  private final TypedService<Long, Empty> closing;

  private record Open(int group, PeerId peer) {}

  private record Opened(@JsonProperty("view") long handle, long groupId, long lastBatch) {}

  private record Read(
      @JsonProperty("view") long handle, Bytes from, int maxBytes, boolean isCompared) {}

  /**
   * @param page empty after the last key
   */
  private record ReadReply(Optional<CompressedPage> page, Bytes nextKey) {}

  /**
   * @param check empty without other replicas to compare with
   */
  private record Lent(PinnedHandle handle, Runnable resumeWriter, Optional<ReadCheck> check) {
    void close() {
      resumeWriter.run();
      handle.close();
    }
  }

  /**
   * @param node empty without a cluster
   * @param scrub empty on a node without a data directory
   */
  public ReadHandleService(
      ActorSystem<?> system, Optional<RaftNode> node, EventWriters writers, Optional<Scrub> scrub) {
    this.system = system;
    this.writers = writers;
    this.scrub = scrub;
    this.blocking = RaftDispatchers.blocking(system);
    this.handles = new HeldHandles<>(LEASE, Lent::close, SystemClock.of(system), blocking);
    // These names, and the field "view", are sent between nodes, so they keep the former term.
    this.opening =
        new TypedService<>(node, "raft-view-open/1", Open.class, Opened.class, this::onOpen);
    this.reading =
        new TypedService<>(node, "raft-view-read/3", Read.class, ReadReply.class, this::onRead);
    this.renewal =
        new TypedService<>(node, "raft-view-renew/1", Long.class, Empty.class, this::onRenew);
    this.closing =
        new TypedService<>(node, "raft-view-close/1", Long.class, Empty.class, this::onClose);
  }

  /**
   * Pauses the writer on the node of a group's leader, and pins that replica once no batch is in
   * flight. The pause lasts until the read handle is renewed or closed, at most {@link #MAX_PAUSE}.
   *
   * @param group its number
   * @param node that of {@code leader}; empty without a cluster
   */
  public CompletableFuture<RemoteHandle> open(int group, PeerId leader, Optional<Address> node) {
    return opening
        .call(node, new Open(group, leader), TIMEOUT)
        .thenApply(opened -> new RemoteHandle(group, node, opened));
  }

  /** A read handle that a node holds, as its one reader sees it. Close it in any case. */
  public final class RemoteHandle implements AutoCloseable {
    private final int group;
    private final Optional<Address> node;
    private final Opened opened;

    private RemoteHandle(int group, Optional<Address> node, Opened opened) {
      this.group = group;
      this.node = node;
      this.opened = opened;
    }

    public long groupId() {
      return opened.groupId();
    }

    public long lastBatch() {
      return opened.lastBatch();
    }

    /**
     * Reads from a key on, like {@link PinnedHandle#page}. Blocks.
     *
     * @param isCompared whether all keys up to the page's end are compared with the other replicas
     * @throws IllegalStateException if the read handle is lost, or a majority of the replicas has
     *     other data
     */
    public Page page(Bytes from, int maxBytes, boolean isCompared) {
      var request = new Read(opened.handle(), from, maxBytes, isCompared);
      var reply = await(reading.call(node, request, TIMEOUT));
      var puts = reply.page().map(CompressedPage::decompress).orElse(Mutations.NONE);
      return new Page(puts, reply.nextKey());
    }

    private ReadReply await(CompletableFuture<ReadReply> reply) {
      try {
        return reply.join();
      } catch (CompletionException e) {
        var name = Placement.groupName(group);
        var holder = node.map(address -> "node " + address.hostPort()).orElse("this node");
        throw new IllegalStateException(
            "Group " + name + " can't be read from " + holder + " (" + Causes.reasonOf(e) + ").",
            e);
      }
    }

    /**
     * Ends the writer's pause, and keeps the read handle for another {@link #LEASE}. Does not
     * block.
     */
    public void renew() {
      renewal.call(node, opened.handle(), TIMEOUT);
    }

    @Override
    public void close() {
      closing.call(node, opened.handle(), TIMEOUT);
    }
  }

  // The requests of readers.

  private CompletionStage<Opened> onOpen(Open request) {
    var drained = new CompletableFuture<Void>();
    var resume = writers.of(request.group()).pause(MAX_PAUSE, () -> drained.complete(null));
    return SystemClock.of(system)
        .orTimeout(drained, MAX_PAUSE)
        .thenApplyAsync(done -> pin(request, resume), blocking)
        .whenComplete(
            (opened, failure) -> {
              if (failure != null) {
                resume.run();
              }
            });
  }

  private Opened pin(Open request, Runnable resumeWriter) {
    var check = scrub.flatMap(it -> it.readCheck(request.group(), request.peer()));
    var handle = NodeStore.get(system).pin(Placement.groupName(request.group()), request.peer());
    var held = handles.hold(new Lent(handle, resumeWriter, check));
    return new Opened(held, handle.group().value(), handle.lastBatch());
  }

  /** A replica that is outvoted fails its reader. */
  private CompletionStage<ReadReply> onRead(Read request) {
    var lent = handles.use(request.handle());
    return CompletableFuture.supplyAsync(
            () -> lent.handle().page(request.from(), request.maxBytes()), blocking)
        .thenCompose(
            page -> {
              var puts = Optional.of(page.puts()).filter(it -> it.size() > 0);
              var reply = new ReadReply(puts.map(CompressedPage::of), page.nextKey());
              var check = lent.check().filter(it -> request.isCompared());
              return Stages.mapIfPresent(
                      check, it -> it.compareThrough(page.nextKey()).thenApply(done -> true))
                  .thenApply(compared -> reply);
            });
  }

  private CompletionStage<Empty> onRenew(long handle) {
    handles.use(handle).resumeWriter().run();
    return CompletableFuture.completedStage(new Empty());
  }

  private CompletionStage<Empty> onClose(long handle) {
    return CompletableFuture.runAsync(() -> handles.release(handle), blocking)
        .thenApply(done -> new Empty());
  }
}

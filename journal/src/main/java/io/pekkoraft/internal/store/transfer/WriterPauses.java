package io.pekkoraft.internal.store.transfer;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.core.transport.node.TypedService.Empty;
import io.pekkoraft.internal.store.replica.HeldHandles;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.writer.EventWriters;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Lets a backup briefly pause the writer of an event group on any node. An event group is a Raft
 * group that stores a share of the event store's entities. Its writer is the actor on the leader's
 * node that proposes all of the group's writes. By pausing the writers of all groups, a backup
 * finds an instant at which no group changes, and so gets a consistent state of the whole event
 * store. This class is thread-safe.
 */
public final class WriterPauses {
  /**
   * The maximum duration of a pause. It is short because the writes of clients wait during a pause.
   * A timer on the writer's own node resumes the writer after this time, because the caller may
   * crash.
   */
  public static final Duration MAX_PAUSE = Duration.ofMillis(800);

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final ActorSystem<?> system;
  private final EventWriters writers;
  private final Executor blocking;

  /** The actions that resume the paused writers of this node, by pause id. */
  private final HeldHandles<Runnable> resumptions;

  private final TypedService<Begin, Begun> beginning;
  private final TypedService<Long, Empty> ending;

  private record Begin(int group, PeerId peer) {}

  private record Begun(long id, long groupId, long lastBatch) {}

  /**
   * A pause of one writer that has taken effect.
   *
   * @param groupId the id of the Raft group, or 0 if the replica has stored no batch. It is not the
   *     number of the event group
   * @param lastBatch the number of the last batch of writes that the writer committed before the
   *     pause
   * @param resume resumes the writer before the pause expires. It does not block
   */
  public record Pause(long groupId, long lastBatch, Runnable resume) {}

  /**
   * Creates the service, and starts to answer requests to pause the writers of this node.
   *
   * @param node this node, or empty if there is no cluster
   */
  public WriterPauses(ActorSystem<?> system, Optional<RaftNode> node, EventWriters writers) {
    this.system = system;
    this.writers = writers;
    this.blocking = RaftDispatchers.blocking(system);
    this.resumptions =
        new HeldHandles<>(MAX_PAUSE, Runnable::run, SystemClock.of(system), blocking);
    this.beginning =
        new TypedService<>(node, "raft-writer-pause/1", Begin.class, Begun.class, this::onBegin);
    this.ending =
        new TypedService<>(node, "raft-writer-resume/1", Long.class, Empty.class, this::onEnd);
  }

  /**
   * Pauses the writer on the node of a group's leader for at most {@link #MAX_PAUSE}. The future
   * completes when the writer has no batch in flight, and fails if the pause expires before that.
   *
   * @param group the number of the event group
   * @param node the node on which {@code leader} runs. If empty, the request goes to this node
   */
  public CompletableFuture<Pause> begin(int group, PeerId leader, Optional<Address> node) {
    return beginning
        .call(node, new Begin(group, leader), TIMEOUT)
        .thenApply(it ->
            new Pause(it.groupId(), it.lastBatch(), () -> ending.call(node, it.id(), TIMEOUT)));
  }

  private CompletionStage<Begun> onBegin(Begin request) {
    var drained = new CompletableFuture<Void>();
    var resume = writers.of(request.group()).pause(MAX_PAUSE, () -> drained.complete(null));
    return SystemClock.of(system)
        .orTimeout(drained, MAX_PAUSE)
        .thenApplyAsync(done -> readPosition(request, resume), blocking)
        .whenComplete((begun, failure) -> {
          if (failure != null) {
            resume.run();
          }
        });
  }

  private Begun readPosition(Begin request, Runnable resume) {
    try (var handle =
        NodeStore.get(system).pin(Placement.groupName(request.group()), request.peer())) {
      return new Begun(resumptions.hold(resume), handle.group().value(), handle.lastBatch());
    }
  }

  private CompletionStage<Empty> onEnd(long id) {
    resumptions.release(id);
    return CompletableFuture.completedStage(new Empty());
  }
}

package io.pekkoraft.internal.core.group;

import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PersistenceFailed;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Stored;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Reads the journal of a peer that is not running, and appends events to it. The journal holds the
 * peer's term, vote and Raft log. Operations such as restoring a backup, or recovering a group that
 * has lost its quorum, use this class to prepare the state with which the peer will start.
 */
public final class JournalEditor {
  /**
   * The number of terms that some recovery operations add to the peer's term if the group may have
   * lost log entries, as after the loss of a quorum. A new entry must never have the same index and
   * term as a lost entry (§5.3). The number is large because the peer may not know the highest term
   * that its group has reached.
   */
  public static final long SKIPPED_TERMS = 1_000_000;

  private static final AtomicLong COUNT = new AtomicLong();

  private JournalEditor() {}

  /**
   * Replays a peer's journal, passes the recovered state to {@code edit}, and appends the resulting
   * events in a single write. The same write marks the peer as complete, which means that the peer
   * is no longer suspected of having lost data and may vote.
   *
   * @param edit returns the events to append, or an empty list to leave the journal unchanged. The
   *     function may block
   * @return a future that completes with the state before the edit, once the events are durable
   */
  public static CompletableFuture<Recovered> edit(
      ActorSystem<?> system,
      PeerPersistence.Factory persistence,
      Function<Recovered, List<PeerEvent>> edit) {
    var before = new CompletableFuture<Recovered>();
    var ended = new CompletableFuture<Void>();
    Behavior<SelfMessage> editor =
        Behaviors.setup(context -> {
          var journal = persistence.spawn(context, context.getSelf(), "pekko-raft.dispatcher");
          return Behaviors.receive(SelfMessage.class)
              .onMessage(
                  Recovered.class,
                  recovered -> {
                    before.complete(recovered);
                    var events = new ArrayList<PeerEvent>();
                    try {
                      events.addAll(edit.apply(recovered));
                    } catch (RuntimeException e) {
                      return Behaviors.stopped(() -> ended.completeExceptionally(e));
                    }
                    if (events.isEmpty()) {
                      return Behaviors.stopped(() -> ended.complete(null));
                    }
                    events.add(new PeerEvent.Completeness(true, recovered.journalLoss()));
                    journal.tell(new PeerPersistence.Write(1, events));
                    return Behaviors.same();
                  })
              .onMessage(Stored.class, stored -> Behaviors.stopped(() -> ended.complete(null)))
              .onMessage(
                  PersistenceFailed.class,
                  failure -> Behaviors.stopped(() -> ended.completeExceptionally(failure.cause())))
              .build();
        });
    system.systemActorOf(
        editor, "raft-editor-" + COUNT.incrementAndGet(), RaftDispatchers.BLOCKING);
    return ended.thenCompose(done -> before);
  }
}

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

/** Reads and changes the journal of a peer that is not running, on behalf of an operator. */
public final class JournalEditor {
  /**
   * An edit that gives up entries skips this many terms. The peer may not know all terms of its
   * group, and no new entry may get the index and the term of a lost one (§5.3).
   */
  public static final long SKIPPED_TERMS = 1_000_000;

  private static final AtomicLong COUNT = new AtomicLong();

  private JournalEditor() {}

  /**
   * Appends events in one write, after which the peer counts as complete.
   *
   * @param edit returns the events, or none to change nothing; may block
   * @return the state before the edit, when the events are durable
   */
  public static CompletableFuture<Recovered> edit(
      ActorSystem<?> system,
      PeerPersistence.Factory persistence,
      Function<Recovered, List<PeerEvent>> edit) {
    var before = new CompletableFuture<Recovered>();
    var ended = new CompletableFuture<Void>();
    Behavior<SelfMessage> editor =
        Behaviors.setup(
            context -> {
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
                      failure ->
                          Behaviors.stopped(() -> ended.completeExceptionally(failure.cause())))
                  .build();
            });
    system.systemActorOf(
        editor, "raft-editor-" + COUNT.incrementAndGet(), RaftDispatchers.BLOCKING);
    return ended.thenCompose(done -> before);
  }
}

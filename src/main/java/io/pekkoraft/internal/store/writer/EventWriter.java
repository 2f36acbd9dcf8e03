package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.RequestSender;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/** The {@link WriterActor} of one group, as the rest of the node uses it. Thread-safe. */
public final class EventWriter {
  private final ActorRef<WriterMessage> actor;

  /** Null unless a local peer leads. */
  private volatile @Nullable LocalReplica leading;

  EventWriter(ActorRef<WriterMessage> actor) {
    this.actor = actor;
  }

  /**
   * Executes requests, linearizably. Those for one persistence id run one at a time, in the order
   * of the calls. A request whose sender is fenced is refused.
   */
  public void submit(List<WriterRequest> requests) {
    actor.tell(new WriterMessage.Submit(requests));
  }

  void leadershipGained(LocalReplica leader) {
    leading = leader;
    actor.tell(new WriterMessage.LeadershipGained(leader));
  }

  void leadershipLost() {
    leading = null;
    actor.tell(new WriterMessage.LeadershipLost());
  }

  /**
   * Commits the writes that have offsets, and then nothing for a while. Other writes wait
   * meanwhile; reads of other ids go on.
   *
   * @param limit the pause ends by itself after this time
   * @param onDrained runs when no batch is in flight, unless the pause ends first; must not block
   * @return ends the pause
   */
  public Runnable pause(Duration limit, Runnable onDrained) {
    var pause = new WriterMessage.Pause(limit, onDrained);
    actor.tell(pause);
    return () -> actor.tell(new WriterMessage.Resume(pause));
  }

  /**
   * On a node that is closed for writes, tells whether this is the group's current writer, and all
   * writes that any writer has accepted are committed or have failed for good.
   *
   * @param slice any slice of the group
   * @param callback must not block
   */
  public void checkDrained(int slice, Consumer<Boolean> callback) {
    var end = Watch.end(slice);
    submit(
        List.of(
            new WriterRequest(
                RequestSender.LOCAL, end, (read, failure) -> callback.accept(failure == null))));
  }

  /** Whether a local peer takes itself for the leader. */
  public boolean isLeading() {
    var leader = leading;
    return leader != null && leader.isRunning();
  }
}

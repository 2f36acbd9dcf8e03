package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.RequestSender;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which the rest of the node uses the {@link WriterActor} of one event group.
 * An event group is a Raft group that stores a share of the event store's entities. The writer
 * executes the group's requests while a peer on this node is the group's Raft leader. This class is
 * thread-safe.
 */
public final class EventWriter {
  private final ActorRef<WriterMessage> actor;

  /** The local peer that leads the group, or null if no local peer is known to lead it. */
  private volatile @Nullable LocalReplica leading;

  EventWriter(ActorRef<WriterMessage> actor) {
    this.actor = actor;
  }

  /**
   * Submits requests for execution. The execution is normally linearizable. One exception is a
   * request that accepts stale data. Requests for the same persistence id are executed one at a
   * time, in the order of the calls, except that a retried read may run after later requests. A
   * request is rejected if the group has recorded that the sending node was evicted from the
   * cluster (see {@link NodeFencing}).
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
   * Pauses writing. The writer still proposes the writes that have already been assigned their
   * offsets (positions in the order of all writes), but new writes wait until the pause is over.
   * Reads normally continue. A read waits too if, for example, it is queued behind a waiting write
   * of the same persistence id.
   *
   * @param limit the time after which the writer resumes by itself
   * @param onDrained runs once the writer is no longer waiting for the commit of any proposed batch
   *     of writes, or of any write that has been assigned its offsets. It does not run if the
   *     writer resumes first. It must not block
   * @return an action that resumes the writer early
   */
  public Runnable pause(Duration limit, Runnable onDrained) {
    var pause = new WriterMessage.Pause(limit, onDrained);
    actor.tell(pause);
    return () -> actor.tell(new WriterMessage.Resume(pause));
  }

  /**
   * Checks whether the group has finished writing. This is meant for a node that is closed, which
   * means that it rejects new writes, for example during a shutdown of the cluster. On such a node,
   * the result is true only if this writer is the group's current writer and no write is still in
   * progress. Every write that this writer or an earlier writer of the group has started has then
   * been committed or has failed permanently.
   *
   * <p>The check submits a {@link Watch}, which is a request to read the group's last offset. On a
   * closed node, the writer rejects this request while the group has uncommitted writes, so a
   * successful reply means that there are none.
   *
   * @param slice any slice that belongs to the group
   * @param callback receives the result. It must not block
   */
  public void checkDrained(int slice, Consumer<Boolean> callback) {
    var end = Watch.end(slice);
    submit(
        List.of(
            new WriterRequest(
                RequestSender.LOCAL, end, (read, failure) -> callback.accept(failure == null))));
  }

  /**
   * Returns true if a running peer on this node considers itself the group's leader, according to
   * the peer's latest notification. The peer may have been deposed without knowing it.
   */
  public boolean isLeading() {
    var leader = leading;
    return leader != null && leader.isRunning();
  }
}

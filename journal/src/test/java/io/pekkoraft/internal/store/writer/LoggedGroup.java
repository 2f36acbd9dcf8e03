package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Runs production writers on a {@link ScriptedGroup} and exposes the log of their committed
 * batches. It is used by the tests of code that reads these batches, such as the archiver.
 */
public final class LoggedGroup {
  private final ScriptedGroup group = new ScriptedGroup();

  public LoggedGroup(HybridClock clock) {
    elect(clock, 0);
    group.settle();
  }

  /** A group that starts on a copy of the disks of another. */
  public LoggedGroup(LoggedGroup original, HybridClock clock) {
    original.log().forEach(group.data::write);
    group.log.addAll(original.log());
    group.fence = original.group.fence;
    elect(clock, 0);
    group.settle();
  }

  /**
   * Elects a new writer, which has the clocks of a node that the test simulates.
   *
   * @param surviving how many of the uncommitted proposals it has
   */
  public void elect(HybridClock clock, int surviving) {
    group.elect(group.new Node(Optional.of(clock)), surviving);
  }

  /** Commits nothing. */
  public <R> CompletableFuture<R> submit(EventRequest<R> request) {
    var result = group.leader.submit(request);
    group.decide();
    return result;
  }

  /** Commits one proposal; false if there is none. */
  public boolean commit() {
    group.decide();
    if (group.uncommitted.isEmpty()) {
      return false;
    }
    group.commitOne();
    group.decide();
    return true;
  }

  public void pass(Duration time) {
    group.host.pass(time);
  }

  public List<Mutations> log() {
    return group.log;
  }

  public InMemoryEventGroup data() {
    return group.data;
  }
}

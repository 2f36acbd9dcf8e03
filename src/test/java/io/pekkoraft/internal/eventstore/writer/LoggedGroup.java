package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.schema.InMemoryEventGroup;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.placement.plan.Grouping;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Real writers on a {@link ScriptedGroup}, for the tests of what reads their batches. */
public final class LoggedGroup {
  private final ScriptedGroup group = new ScriptedGroup();

  private Grouping grouping;

  public LoggedGroup(HybridClock clock) {
    this(0, Grouping.first(1), clock);
  }

  public LoggedGroup(int number, Grouping grouping, HybridClock clock) {
    this.grouping = grouping;
    group.number = number;
    elect(clock, 0);
    group.settle();
  }

  /** A group that starts on a copy of the disks of another. */
  public LoggedGroup(LoggedGroup original, HybridClock clock) {
    grouping = original.grouping;
    group.number = original.group.number;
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
    var node = group.new Node(Optional.of(clock));
    node.grouping = grouping;
    group.elect(node, surviving);
  }

  /** Gives the writer a newer table. Commits nothing. */
  public void follow(Grouping latest) {
    grouping = latest;
    group.leader.grouping = latest;
    group.leader.writer.groupingChanged();
    group.decide();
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

package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.eventstore.EventRequest.Watch;
import io.pekkoraft.internal.eventstore.GroupState.Kind;
import io.pekkoraft.internal.eventstore.Sender;
import io.pekkoraft.internal.eventstore.writer.WriterRequest;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.placement.PlacementOperations;
import io.pekkoraft.internal.placement.plan.Grouping;
import io.pekkoraft.internal.placement.plan.Grouping.Change;
import io.pekkoraft.internal.placement.plan.Grouping.Phase;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** Hosts with writes and readers, whose regroupings a story begins and follows step by step. */
final class RegroupedCluster {
  /** So low that the copy of a small store has many parts. */
  static final int LOW_RATE = 128 << 10;

  /** So high that a part needs several batches, between which a crash may fall. */
  static final int HIGH_RATE = 4 << 20;

  /** Of a node that the groups have fenced, and that no table names. */
  private static final long FENCED_UID = 4711;

  /** The steps of a regrouping, in their order. Most of them last for milliseconds. */
  enum Step {
    COPYING,

    /** The table asks for the seal. */
    SEALING,

    /** All old groups have committed the seal. */
    SEALED,

    /** The table has switched, and no new group has opened. */
    SWITCHED,

    /** A new group has opened. */
    OPENING,

    /** The table has given up the old or the new groups, and a host still has one of them. */
    DELETING,

    NONE
  }

  final Hosts hosts;
  final EntityLoad load;
  private final Projections projections;

  /** The latest regrouping. */
  private Change change;

  private Grouping seen;
  private int restarts;

  /**
   * @param interval the mean time between two requests, apart from the bursts
   * @param rate of the copies, in bytes per second
   */
  RegroupedCluster(Hosts hosts, Duration interval, int rate) {
    this.hosts = hosts;
    this.load = new EntityLoad(hosts);
    this.projections = load.projections;
    hosts.configure("pekko-raft.event-store.regrouping.rate = " + rate);
    hosts.settle();
    seen = grouping();
    hosts.onTable(this::follow);
    askEachGroupAs(new Sender(1, List.of(FENCED_UID)));
    load.start(interval);
    for (var i = 0; i < 4; i++) {
      load.burst();
      hosts.runFor(Duration.ofMillis(200));
    }
  }

  private void follow() {
    var next = grouping();
    if (next.step() != seen.step()
        || !next.layouts().equals(seen.layouts())
        || !next.layout().equals(seen.layout())) {
      hosts.record("grouping " + next);
      restarts += seen.change().isPresent() && next.nextNumber() > seen.nextNumber() ? 1 : 0;
      change = next.change().orElse(change);
      load.burst();
      if (next.change().isEmpty()) {
        projections.endStalls();
      } else if (!next.isIn(Phase.SWITCHED)) {
        hosts.later(
            Duration.ZERO, () -> projections.rewind(/* mayStall= */ next.isIn(Phase.COPYING)));
      }
    }
    seen = next;
  }

  Grouping grouping() {
    return hosts.table().grouping();
  }

  /** How often a copy has begun again, because the old groups had not kept its batches. */
  int restarts() {
    return restarts;
  }

  Step step() {
    var oracle = hosts.commitOracle();
    if (grouping().change().isEmpty()) {
      return hosts.all().stream().anyMatch(this::hasDeletedGroup) ? Step.DELETING : Step.NONE;
    }
    return switch (change.phase()) {
      case COPYING -> Step.COPYING;
      case SEALING -> oracle.areAll(change.from(), Kind.SEALED) ? Step.SEALED : Step.SEALING;
      case SWITCHED -> oracle.areAll(change.to(), Kind.FILLING) ? Step.SWITCHED : Step.OPENING;
    };
  }

  private boolean hasDeletedGroup(Host host) {
    return !host.removedReplicas().isEmpty()
        || host.table().flatMap(table -> table.grouping().change()).isPresent();
  }

  /** Repeats the request while it is refused. */
  void begin(int groups) {
    var before = grouping().nextNumber();
    hosts.repeat(
        "a regrouping to " + groups + " groups has begun",
        () -> operate(operations -> operations.regroup(groups)),
        () -> grouping().nextNumber() > before);
  }

  /** Sends the request once. It is refused after the switch. */
  void cancel(Host host) {
    hosts.disturb(host + " cancels the regrouping");
    host.operate(PlacementOperations::cancelRegrouping);
  }

  private void operate(Function<PlacementOperations, CompletionStage<Grouping>> operation) {
    if (!hosts.running().isEmpty()) {
      hosts.anyOf(hosts.running()).operate(operation);
    }
  }

  /** Runs until the regrouping is at a step, or has passed it. */
  void await(Step step) {
    hosts.await("the regrouping has reached " + step, () -> step().compareTo(step) >= 0);
  }

  /** Runs until the new groups have committed further batches, or the copy has ended. */
  void awaitCopied(int batches) {
    var goal = hosts.commitOracle().copiedBatches() + batches;
    hosts.await(
        "the copy goes on",
        () -> hosts.commitOracle().copiedBatches() >= goal || step() != Step.COPYING);
  }

  /** Requires that the regrouping ends, and that readers and fencing have outlasted it. */
  void awaitEnd() {
    await(Step.NONE);
    projections.awaitCaughtUp();
    assertThat(askEachGroupAs(new Sender(FENCED_UID, List.of())))
        .as("whether each group serves a fenced node")
        .containsOnly(false);
  }

  /** Whether each group has served the sender, instead of refusing it as evicted. */
  private List<Boolean> askEachGroupAs(Sender sender) {
    var layout = grouping().layout();
    var served = new TreeMap<Integer, Boolean>();
    for (var number : layout.numbers()) {
      BiConsumer<Object, Throwable> answer =
          (result, failure) -> {
            if (failure == null || failure instanceof CommandRefused) {
              served.put(number, failure == null);
            }
          };
      var request =
          new WriterRequest(sender, Watch.end(layout.firstSliceOf(number)), answer::accept);
      hosts.repeat(
          Placement.groupName(number) + " answers",
          () -> leaderOf(number).submit(number, request),
          () -> served.containsKey(number));
    }
    return List.copyOf(served.values());
  }

  /** The regrouper runs beside the leader of the placement group. */
  Host regrouper() {
    return hosts.lastLeaderOf(PlacementTable.GROUP);
  }

  Host oldLeader() {
    return leaderOf(hosts.anyOf(change.from().numbers()));
  }

  Host newLeader() {
    return leaderOf(hosts.anyOf(change.to().numbers()));
  }

  private Host leaderOf(int number) {
    return hosts.lastLeaderOf(Placement.groupName(number));
  }
}

package io.pekkoraft.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.Tickets.Draw;
import io.pekkoraft.Tickets.Ticket;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.RecoveryPlan;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Checks that a loss-of-quorum recovery loses only the writes that its plan announced. The oracle
 * writes to each event group, with a new entity for every write, and draws tickets from a machine
 * group.
 *
 * <p>An acknowledged write may be missing at the end only if it is later than the time and the log
 * position that a confirmed plan showed for its group. The write must also have been sent before
 * that recovery finished, or while a node that the operator had declared lost was still running,
 * which the command warns about. Any other missing write means that two groups with a common
 * history have both accepted writes, or that a recovery has lost more than it announced.
 */
final class RecoveryOracle {
  static final String MACHINE_GROUP = "tickets";

  private static final String TYPE = "Order";
  private static final Duration INTERVAL = Duration.ofMillis(400);
  private static final Pattern WRITE_NUMBER = Pattern.compile("write (\\d+)\\.");

  private final Hosts hosts;
  private final GroupLayout layout;
  private final Map<Node, CompletableFuture<RaftGroup>> machines = new HashMap<>();
  private final List<Write> writes = new ArrayList<>();
  private final List<DrawnTicket> tickets = new ArrayList<>();
  private final List<Confirmation> confirmations = new ArrayList<>();

  /** The position of each write in the first log that has applied it, by the write's number. */
  private final Map<Integer, LogPosition> positions = new HashMap<>();

  /** The periods in which a node that the operator has named as lost may have been running. */
  private final List<Period> warnedPeriods = new ArrayList<>();

  private int lastNumber;
  private boolean isStopped;

  /** A span of virtual time, in nanoseconds. */
  private record Period(long from, long to) {
    boolean overlaps(Period other) {
      return from <= other.to && other.from <= to;
    }
  }

  /** An acknowledged write. Its offset is known only if the write could be read back at once. */
  private record Write(
      int number,
      String id,
      String group,
      Period period,
      Instant acknowledgedAt,
      CompletableFuture<Long> offset) {}

  private record DrawnTicket(Ticket ticket, Period period) {}

  /** A plan that the operator has confirmed, and that may have been carried out. */
  static final class Confirmation {
    private final RecoveryPlan plan;
    private final long sentAt;
    private long endedAt = Long.MAX_VALUE;

    private Confirmation(RecoveryPlan plan, long sentAt) {
      this.plan = plan;
      this.sentAt = sentAt;
    }

    private Optional<RecoveryPlan.Group> of(String group) {
      return plan.groups().stream().filter(it -> it.name().equals(group)).findAny();
    }
  }

  RecoveryOracle(Hosts hosts) {
    this.hosts = hosts;
    this.layout = new GroupLayout(hosts.groups());
    hosts.commitOracle().onEntry(this::applied);
    sendRequests();
  }

  private long now() {
    return hosts.world().now();
  }

  /** The time of a wall clock that is never wrong. */
  Instant trueTime() {
    return hosts.wallTime();
  }

  private void applied(LogPosition position, Mutations batch) {
    WRITE_NUMBER
        .matcher(new String(batch.bytes().toArray(), ISO_8859_1))
        .results()
        .forEach(found -> positions.putIfAbsent(Integer.valueOf(found.group(1)), position));
  }

  private void sendRequests() {
    if (isStopped) {
      return;
    }
    hosts.later(INTERVAL, this::sendRequests);
    for (var host : hosts.running()) {
      var machine = machines.computeIfAbsent(host.process(), first -> MachineLoad.init(host));
      if (hosts.random().nextBoolean()) {
        write(host);
      } else if (machine.isDone()) {
        draw(host, machine.join());
      }
    }
  }

  /** Sends one write through a host, and records it if it is acknowledged. */
  void write(Host host) {
    var number = ++lastNumber;
    var group = hosts.anyOf(layout.numbers());
    var id =
        IntStream.iterate(0, i -> i + 1)
            .mapToObj(i -> TYPE + "|" + number + "-" + i)
            .filter(it -> layout.numberOfId(it) == group)
            .findFirst()
            .orElseThrow();
    var payload = new Payload(1, "", Bytes.wrap(("write " + number + ".").getBytes(ISO_8859_1)));
    var event =
        new EventRecord(
            1, trueTime().toEpochMilli(), "writer", payload, "", Optional.empty(), Set.of());
    var sentAt = now();
    host.ask(new Append(id, 0, List.of(event)))
        .thenRun(() ->
            writes.add(
                new Write(
                    number,
                    id,
                    Placement.groupName(group),
                    new Period(sentAt, now()),
                    trueTime(),
                    host.ask(new Replay(id, 1, 1, 1)).thenApply(it -> it.offsets().get(0)))));
  }

  private void draw(Host host, RaftGroup machine) {
    var sentAt = now();
    host.request(() -> machine.propose(new Draw()))
        .thenAccept(ticket -> tickets.add(new DrawnTicket(ticket, new Period(sentAt, now()))));
  }

  /** Call it before the operator sends a confirmed plan to a node. */
  Confirmation confirmed(RecoveryPlan plan) {
    var confirmation = new Confirmation(plan, now());
    confirmations.add(confirmation);
    return confirmation;
  }

  /** The node has answered that nothing was changed, so the plan excuses no loss. */
  void rejected(Confirmation confirmation) {
    confirmations.remove(confirmation);
  }

  void succeeded(Confirmation confirmation) {
    confirmation.endedAt = now();
  }

  /**
   * The nodes that the operator names as lost have now stopped for good.
   *
   * @param since when the operator took them for lost
   * @param haveRun whether any of them has run with its data directory since then
   */
  void lostNodesHaveStopped(Duration since, boolean haveRun) {
    if (haveRun) {
      confirmations.stream()
          .filter(it -> it.sentAt >= since.toNanos())
          .findFirst()
          .ifPresent(first -> warnedPeriods.add(new Period(first.sentAt, now())));
    }
  }

  /** Requires that each event group and the machine group acknowledge a new request. */
  void awaitService() {
    var start = now();
    hosts.await(
        "all groups serve again",
        () ->
            tickets.stream().anyMatch(it -> it.period().from() > start)
                && writes.stream()
                        .filter(it -> it.period().from() > start)
                        .map(Write::group)
                        .distinct()
                        .count()
                    == hosts.groups());
    // A command whose node has crashed, or has not answered in time, can't take effect any more.
    confirmations.forEach(it -> it.endedAt = Math.min(it.endedAt, start));
  }

  /** Stops the load, and checks all rules. No replica may be moving. */
  void finish() {
    isStopped = true;
    hosts.runFor(Host.REQUEST_TIMEOUT);
    for (var number : layout.numbers()) {
      var group = Placement.groupName(number);
      var ofGroup = writes.stream().filter(it -> it.group().equals(group)).toList();
      var stored = offsetsInEachReplica(group);
      ofGroup.stream().filter(it -> !stored.containsKey(it.id())).forEach(this::requireAnnounced);
      requireRisingOffsets(ofGroup, stored);
    }
    requireRisingTokens();
  }

  private Map<String, Long> offsetsInEachReplica(String group) {
    var feed = new Feed(Feed.Kind.EVENTS_BY_TYPE, TYPE);
    var replicas =
        hosts.all().stream()
            .filter(host -> hosts.groupsOn(host).contains(group))
            .map(host -> host.readReplica(group, handle -> TestEvents.entries(handle, feed)))
            .map(read -> hosts.resultOf(read).orElseThrow())
            .toList();
    assertThat(replicas.stream().distinct().count()).as("different replicas of %s", group).isOne();
    return replicas.get(0).stream()
        .collect(Collectors.toMap(FeedPage.Entry::persistenceId, FeedPage.Entry::offset));
  }

  private void requireAnnounced(Write lost) {
    if (confirmations.stream().noneMatch(it -> announces(it, lost))) {
      throw new AssertionError(
          "%s at %s was acknowledged and is lost, but no plan has announced that: %s"
              .formatted(
                  lost,
                  positions.get(lost.number()),
                  confirmations.stream().flatMap(it -> it.of(lost.group()).stream()).toList()));
    }
  }

  private boolean announces(Confirmation confirmation, Write lost) {
    if (lost.period().from() > confirmation.endedAt && !isWarnedOf(lost.period())) {
      return false;
    }
    return confirmation
        .of(lost.group())
        .filter(it -> it.damaged() || isAfter(lost, it))
        .isPresent();
  }

  private boolean isAfter(Write write, RecoveryPlan.Group group) {
    var position = positions.get(write.number());
    return group.last().filter(last -> last.isAtLeastAsUpToDateAs(position)).isEmpty()
        && group.lastWrite().filter(write.acknowledgedAt()::isBefore).isEmpty();
  }

  private boolean isWarnedOf(Period period) {
    return warnedPeriods.stream().anyMatch(period::overlaps);
  }

  /** A lost write counts too, because a projection may have stored its offset. */
  private void requireRisingOffsets(List<Write> ofGroup, Map<String, Long> stored) {
    for (var earlier : ofGroup) {
      var offset = earlier.offset().exceptionally(unread -> null).getNow(null);
      if (offset == null) {
        continue;
      }
      if (!stored.getOrDefault(earlier.id(), offset).equals(offset)) {
        // The recovery has kept an uncommitted attempt, and lost the retry that was acknowledged.
        requireAnnounced(earlier);
      }
      for (var later : ofGroup) {
        if (later.period().from() > earlier.period().to()
            && stored.getOrDefault(later.id(), Long.MAX_VALUE) <= offset) {
          throw new AssertionError(later + " has no higher offset than " + earlier + ".");
        }
      }
    }
  }

  /** The index of a ticket is its fencing token. */
  private void requireRisingTokens() {
    for (var later : tickets) {
      for (var earlier : tickets) {
        if (later.period().from() > earlier.period().to() && !isWarnedOf(later.period())) {
          if (later.ticket().index() <= earlier.ticket().index()) {
            throw new AssertionError(later + " has no higher token than " + earlier + ".");
          }
          if (later.ticket().count() <= earlier.ticket().count() && !mayBeLost(earlier)) {
            throw new AssertionError(earlier + " is lost, but no plan has announced that.");
          }
        }
      }
    }
  }

  private boolean mayBeLost(DrawnTicket drawn) {
    var position =
        new LogPosition(Term.of(drawn.ticket().term()), LogIndex.of(drawn.ticket().index()));
    return confirmations.stream()
        .filter(it -> drawn.period().from() <= it.endedAt || isWarnedOf(drawn.period()))
        .flatMap(it -> it.of(MACHINE_GROUP).stream())
        .anyMatch(it ->
            it.damaged()
                || it.last().filter(last -> last.isAtLeastAsUpToDateAs(position)).isEmpty());
  }
}

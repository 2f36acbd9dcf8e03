package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchiveTail;
import io.pekkoraft.internal.recovery.archive.ArchivedState;
import io.pekkoraft.internal.recovery.archive.ArchivedStops;
import io.pekkoraft.internal.recovery.archive.FinalSegment;
import io.pekkoraft.internal.recovery.backup.NewCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Ends a standby: it shuts the former cluster out, and fixes one cut and new ids for all nodes.
 *
 * <p>A cluster that is cut off from its archive looks like one that has stopped, but goes on
 * acknowledging writes. So only the {@link FinalSegment} of {@code ctl close} proves that nothing
 * is lost, and any other promotion must be forced.
 *
 * <p>The cut is normally the end of the archive, which each node then reaches by itself. If the
 * archive is lost, the nodes can't, and may be a segment apart. Then it is the newest state of
 * which each group has a replica, and the other nodes join the new cluster without data.
 *
 * <p>The methods block, and throw a {@link BackupException}. For one use.
 */
public final class Promotion {
  /** A node may first have to wait for a timeout of the lost archive. */
  private static final Duration FREEZE_TIMEOUT = Duration.ofMinutes(2);

  private final ArchiveTail tail;
  private final ArchivedStops stops;
  private final Coordination coordination;
  private final SystemClock clock;
  private final Runnable pause;
  private final Coordination.Plan plan;
  private final List<NewCluster.Directory> nodes;

  /**
   * What the archive offers.
   *
   * @param state empty if the archive can't be read
   * @param stop present if the state has all that the stopped cluster has acknowledged
   * @param losses why the state may lack acknowledged writes, as sentences
   */
  private record Offer(
      Optional<ArchivedState> state, Optional<FinalSegment> stop, List<String> losses) {}

  /** A state, and the nodes that have it or can get it. */
  private record Choice(ArchivedState state, List<StandbyReport> founders, boolean isOfArchive) {}

  /**
   * @param pause waits a little, while the nodes are expected to report
   */
  public Promotion(Archive archive, Coordination coordination, SystemClock clock, Runnable pause) {
    this.tail = new ArchiveTail(archive);
    this.stops = new ArchivedStops(archive);
    this.coordination = coordination;
    this.clock = clock;
    this.pause = pause;
    this.plan = coordination.requirePlan();
    this.nodes = coordination.nodes(plan);
  }

  /**
   * Returns the decision of an earlier promotion, if there was one.
   *
   * @param isForced whether acknowledged writes may be lost, and the nodes need not be ready
   */
  public Coordination.Decision run(boolean isForced) {
    var earlier = coordination.decision();
    if (earlier.isPresent()) {
      return coordination.decide(earlier.get());
    }
    var offer = check(isForced);
    var isShutOut = shutOut(offer, isForced);
    coordination.freeze();
    offer = readArchive();
    if (!isForced && !offer.losses().isEmpty()) {
      throw new BackupException(
          BackupException.Reason.FAILED,
          "The promotion has begun, but can't end. Repeat it. " + String.join(" ", offer.losses()));
    }
    var choice = chooseWhileFrozen(offer, isForced);
    var highest = offer.state().map(it -> tail.end().offset()).orElse(0L);
    return decide(choice, highest, lossesOf(offer, choice), isShutOut, !isForced);
  }

  /** Throws, before anything is changed, if the promotion should or would not succeed. */
  private Offer check(boolean isForced) {
    if (plan.end().isPresent()) {
      throw refusal("These nodes do not --follow. Their restore ends without a promotion.");
    } else if (nodes.size() < plan.nodes()) {
      throw refusal("Only " + nodes.size() + " of " + plan.nodes() + " nodes have ever started.");
    }
    var offer = readArchive();
    var reports = recentReports();
    var choice = choose(offer, reports, isForced);
    var objections = new ArrayList<>(choice.map(it -> lossesOf(offer, it)).orElse(offer.losses()));
    objections.addAll(unreadyGroups(reports));
    if (!isForced && !objections.isEmpty()) {
      throw refusal(String.join(" ", objections) + " To promote nevertheless, add --force.");
    }
    var state = choice.orElseThrow(() -> noChoice(offer)).state();
    state.snapshots().requireClock(now(), state.cut().time());
    return offer;
  }

  private Offer readArchive() {
    var losses = new ArrayList<String>();
    try {
      var stop = stops.finalSegment();
      tail.refresh();
      plan.requireSource(tail, coordination);
      if (stops.isOtherPromoted(plan.id())) {
        losses.add("Another standby was promoted, and its cluster may have acknowledged writes.");
      }
      try {
        if (stop.isPresent()) {
          return new Offer(Optional.of(tail.after(stop.get())), stop, losses);
        }
        losses.add(
            "The archive has no final segment, so the former cluster may have acknowledged later"
                + " writes. For a final segment, run `pekko-raft ctl close` there.");
      } catch (BackupException e) {
        losses.add(e.getMessage());
      }
      return new Offer(Optional.of(tail.newest()), Optional.empty(), losses);
    } catch (BackupException e) {
      losses.add(e.getMessage());
      return new Offer(Optional.empty(), Optional.empty(), losses);
    }
  }

  private List<String> lossesOf(Offer offer, Choice choice) {
    var losses = new ArrayList<>(offer.losses());
    var saved = choice.state().snapshots();
    saved
        .plainGroups()
        .forEach(
            (name, source) ->
                losses.add(
                    plan.shape().peers().containsKey(name)
                        ? "The plain group " + name + " is only as of " + source.time() + "."
                        : "The plain group " + name + " is newer than the standby, and is lost."));
    for (var name : saved.missing()) {
      losses.add("The archive has no snapshot of the machine group " + name + ".");
    }
    return losses;
  }

  private List<StandbyReport> recentReports() {
    var now = now();
    return coordination.reports(plan).stream().filter(it -> it.isRecent(now)).toList();
  }

  /** The former cluster must not be shut out in favor of one that can't serve for hours. */
  private List<String> unreadyGroups(List<StandbyReport> reports) {
    var following =
        reports.stream()
            .filter(it -> it.state() == StandbyReport.State.FOLLOWING && it.data().isPresent())
            .toList();
    var unready = groupsWithFewer(plan.shape().replicas() / 2 + 1, following);
    return unready.isEmpty()
        ? List.of()
        : List.of(
            "Most nodes of the event groups "
                + unready
                + " are not following; see `pekko-raft backup standby`.");
  }

  private List<Integer> groupsWithFewer(int replicas, List<StandbyReport> reports) {
    var held =
        reports.stream()
            .flatMap(it -> plan.shape().groupsOn(it.node().asDirectory(), nodes).stream())
            .toList();
    return IntStream.range(0, plan.shape().groups())
        .filter(group -> Collections.frequency(held, group) < replicas)
        .boxed()
        .toList();
  }

  /** The newest state of which each group gets a replica; that of the archive if they are equal. */
  private Optional<Choice> choose(Offer offer, List<StandbyReport> reports, boolean isForced) {
    var choices = new ArrayList<Choice>();
    offer.state().ifPresent(state -> choices.add(new Choice(state, reports, true)));
    if (isForced && offer.stop().isEmpty()) {
      for (var state : reports.stream().flatMap(it -> it.data().stream()).toList()) {
        var holders = reports.stream().filter(it -> it.data().equals(Optional.of(state))).toList();
        choices.add(new Choice(state, holders, false));
      }
    }
    return choices.stream()
        .filter(choice -> groupsWithFewer(1, choice.founders()).isEmpty())
        .max(
            Comparator.comparingLong((Choice choice) -> choice.state().cut().offset())
                .thenComparing(Choice::isOfArchive)
                .thenComparingInt(choice -> choice.founders().size()));
  }

  /** A report is some seconds old. Its state is certain only once its node has stopped there. */
  private Choice chooseWhileFrozen(Offer offer, boolean isForced) {
    var reports = recentReports();
    var choice = choose(offer, reports, isForced);
    if (choice.filter(Choice::isOfArchive).isEmpty()) {
      var waiting = new Stopwatch(clock);
      while (!reports.stream().allMatch(StandbyReport::isFrozen)
          && !waiting.hasPassed(FREEZE_TIMEOUT)) {
        pause.run();
        reports = recentReports();
      }
      choice = choose(offer, reports.stream().filter(StandbyReport::isFrozen).toList(), isForced);
    }
    if (choice.isEmpty()) {
      coordination.thaw();
    }
    return choice.orElseThrow(() -> noChoice(offer));
  }

  private static BackupException noChoice(Offer offer) {
    return refusal(
        (offer.state().isEmpty()
                ? String.join(" ", offer.losses()) + " And no state has a replica of each group"
                : "Not each group has a replica")
            + " on a node that has reported in the last minute. See `pekko-raft backup standby`,"
            + " and compare the clocks.");
  }

  /** Returns whether the archive now tells the former cluster to refuse writes. */
  private boolean shutOut(Offer offer, boolean isForced) {
    try {
      if (offer.stop().filter(end -> stops.promote(end, plan.id())).isPresent()) {
        return true;
      } else if (!isForced) {
        throw refusal("The former cluster has just been opened, or another standby has won.");
      } else if (offer.state().isPresent()) {
        stops.promoteByForce(plan.id());
      }
      return offer.state().isPresent();
    } catch (BackupException e) {
      if (e.reason() == BackupException.Reason.REFUSED) {
        throw e;
      } else if (isForced) {
        return false;
      }
      throw refusal(
          "The former cluster can't be shut out: "
              + e.getMessage()
              + " Allow this command to write to the archive, or add --force.");
    }
  }

  /** Ends a restore that does not follow the archive, if all its nodes have the data. */
  void decideIfComplete() {
    var reports = coordination.reports(plan);
    if (reports.stream().filter(it -> it.data().equals(plan.end())).count() == plan.nodes()) {
      var state = plan.end().orElseThrow();
      state.snapshots().requireClock(now(), state.cut().time());
      tail.refresh();
      decide(new Choice(state, reports, true), tail.end().offset(), List.of(), false, false);
    }
  }

  private Coordination.Decision decide(
      Choice choice,
      long archivedOffset,
      List<String> losses,
      boolean isShutOut,
      boolean isPlanned) {
    var ids = new HashMap<String, String>();
    choice.founders().forEach(it -> ids.put(it.node().name(), it.directory()));
    var all =
        nodes.stream()
            .map(
                it ->
                    new NewCluster.Directory(
                        ids.getOrDefault(it.node(), it.id()), it.node(), it.zone()))
            .toList();
    var founders = all.stream().filter(it -> ids.containsKey(it.node())).toList();
    var state = choice.state();
    var cluster =
        NewCluster.draw(
            plan.shape(), state.cut().format(), now(), all, founders, state.snapshots());
    if (isPlanned && losses.isEmpty()) {
      cluster = cluster.withFinalSnapshots();
    }
    var highest =
        coordination.reports(plan).stream()
            .mapToLong(StandbyReport::offsetBound)
            .reduce(Math.max(archivedOffset, state.cut().offset()), Math::max);
    return coordination.decide(
        new Coordination.Decision(state, cluster, highest, losses, isShutOut));
  }

  private Instant now() {
    return Stopwatch.wallTime(clock);
  }

  private static BackupException refusal(String reasons) {
    return new BackupException(
        BackupException.Reason.REFUSED, "The standby is not promoted. " + reasons);
  }
}

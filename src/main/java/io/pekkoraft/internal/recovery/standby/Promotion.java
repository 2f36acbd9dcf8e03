package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchiveTail;
import io.pekkoraft.internal.recovery.archive.ArchivedState;
import io.pekkoraft.internal.recovery.archive.ArchivedStops;
import io.pekkoraft.internal.recovery.archive.FinalSegment;
import io.pekkoraft.internal.recovery.archive.OperatorNotes;
import io.pekkoraft.internal.recovery.archive.RestoreSource;
import io.pekkoraft.internal.recovery.backup.NewCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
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
 * <p>A decision can't be changed, because nodes may have carried it out. It becomes void when the
 * former cluster is opened again, which only the archive shows. So a repeated command asks the
 * archive before it reports an earlier decision, and rejects a void one for good.
 *
 * <p>The command goes through the states of {@link State}, and {@link #transition} lists all
 * transitions. It keeps nothing on its own machine. If it is interrupted, the next command begins
 * with the first state, and finds the objects that the earlier one has written.
 *
 * <p>The methods block, and throw a {@link BackupException}. For one use.
 */
public final class Promotion {
  /** A node may first have to wait for a timeout of the lost archive. */
  private static final Duration FREEZE_TIMEOUT = Duration.ofMinutes(2);

  private static final String OTHER_STANDBY =
      "Another standby was promoted, or was being promoted at the same time. Its cluster can't be"
          + " shut out: if it runs, both clusters accept writes, and this one lacks the writes of"
          + " the other.";

  private final Archive archive;
  private final ArchiveTail tail;
  private final ArchivedStops stops;
  private final StandbyCoordination coordination;
  private final SystemClock clock;
  private final Runnable pause;
  private final StandbyCoordination.Plan plan;
  private final List<NewCluster.Directory> nodes;

  private boolean isForced;

  /** Known after {@code CHECKING}, and read again in {@code FREEZING}. */
  private Offer offer;

  /** The highest offset that this command has seen in the archive. */
  private long archivedOffset;

  /** See {@link ArchivedStops.Takeover#reopenings}. */
  private Optional<Long> reopenings = Optional.empty();

  /** Empty unless the archive tells the former cluster to refuse writes. */
  private Optional<ArchivedStops.Claim> claim = Optional.empty();

  /** The final segment after which {@code FENCING} has kept the former cluster closed. */
  private Optional<FinalSegment> fencedAt = Optional.empty();

  /** Known after {@code CHOOSING}. */
  private Choice choice;

  /** Known in {@code REPEATING} and {@code PROMOTED}. */
  private StandbyCoordination.Decision decision;

  /** The comments say what each state does, and what remains if the command stops after it. */
  private enum State {
    /** Looks for the decision of an earlier command. */
    STARTING,
    /** Rejects a promotion that should not or would not succeed. Nothing is changed yet. */
    CHECKING,
    /** Shuts the former cluster out. It stays closed until {@code ctl open --force}. */
    FENCING,
    /** Stops the nodes, and then finds the end of the archive. They apply no further segment. */
    FREEZING,
    /** Chooses the state of the new cluster, and the nodes that found it. */
    CHOOSING,
    /** Writes the decision. The nodes then finish their directories without this command. */
    DECIDING,
    /** Checks that the decision of another command still holds, and completes its fence. */
    REPEATING,
    PROMOTED
  }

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
  public Promotion(
      Archive archive, StandbyCoordination coordination, SystemClock clock, Runnable pause) {
    this.archive = archive;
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
  public StandbyCoordination.Decision run(boolean isForced) {
    this.isForced = isForced;
    var state = State.STARTING;
    while (state != State.PROMOTED) {
      state = transition(state);
    }
    return decision;
  }

  /** The table of transitions. Each action may also throw, which ends the command. */
  private State transition(State state) {
    return switch (state) {
      case STARTING -> findsDecision() ? State.REPEATING : State.CHECKING;
      case CHECKING -> after(this::check, State.FENCING);
      case FENCING -> after(isForced ? this::fenceByForce : this::fence, State.FREEZING);
      case FREEZING -> after(this::freeze, State.CHOOSING);
      case CHOOSING -> after(this::chooseWhileFrozen, State.DECIDING);
      case DECIDING -> decidesFirst() ? State.PROMOTED : State.REPEATING;
      case REPEATING -> after(this::repeat, State.PROMOTED);
      case PROMOTED -> State.PROMOTED;
    };
  }

  private static State after(Runnable action, State next) {
    action.run();
    return next;
  }

  private boolean findsDecision() {
    if (plan.end().isPresent()) {
      throw refusal("These nodes do not --follow. Their restore ends without a promotion.");
    }
    var earlier = coordination.decision();
    earlier.ifPresent(it -> decision = it);
    return earlier.isPresent();
  }

  private void check() {
    if (nodes.size() < plan.nodes()) {
      throw refusal("Only " + nodes.size() + " of " + plan.nodes() + " nodes have ever started.");
    }
    reopenings = ifReadable(stops::reopenings);
    offer = readArchive();
    var reports = recentReports();
    var best = choose(reports);
    var objections = new ArrayList<>(best.map(this::lossesOf).orElse(offer.losses()));
    objections.addAll(unreadyGroups(reports));
    if (!isForced && offer.state().isPresent() && isOthers(stops.claimOf(plan.id()))) {
      objections.add(OTHER_STANDBY);
    }
    if (!isForced && !objections.isEmpty()) {
      throw refusal(String.join(" ", objections) + " To promote nevertheless, add --force.");
    }
    var state = best.orElseThrow(this::noChoice).state();
    state.snapshots().requireClock(now(), state.cut().time());
  }

  private static <T> Optional<T> ifReadable(Supplier<T> read) {
    try {
      return Optional.of(read.get());
    } catch (BackupException e) {
      return Optional.empty();
    }
  }

  private static boolean isOthers(Optional<ArchivedStops.Claim> claim) {
    return claim.filter(it -> !it.isOwn()).isPresent();
  }

  /** Without {@code --force}, the promotion ends here unless it is the only writer from now on. */
  private void fence() {
    try {
      claim = tryToFenceAtFinalSegment() ? stops.claimOf(plan.id()) : Optional.empty();
    } catch (BackupException e) {
      throw refusal(
          "The former cluster and other standbys can't be shut out, so two clusters could accept"
              + " writes. "
              + e.getMessage()
              + " Allow this command to write to the archive, or add --force.");
    }
    if (claim.isEmpty() || isOthers(claim)) {
      throw refusal(
          "The former cluster has just been opened again, or another standby has been promoted at"
              + " the same time. See `pekko-raft ctl status`.");
    }
  }

  /** The former cluster reads only one object, so damage in all others does not matter here. */
  private void fenceByForce() {
    fenceIfWritable(
        () -> {
          if (!tryToFenceAtFinalSegment() && stops.hasArchive()) {
            stops.promoteByForce(plan.id());
          }
        });
  }

  private void fenceIfWritable(Runnable write) {
    try {
      write.run();
    } catch (BackupException e) {
      // The write may have arrived nevertheless. Otherwise the decision has a warning.
    }
    claim = ifReadable(() -> stops.claimOf(plan.id())).flatMap(it -> it);
  }

  private boolean tryToFenceAtFinalSegment() {
    fencedAt = offer.stop().filter(end -> stops.promote(end, plan.id()));
    return fencedAt.isPresent();
  }

  private void freeze() {
    coordination.freeze();
    offer = readArchive();
    if (!isForced && !offer.losses().isEmpty()) {
      throw new BackupException(
          BackupException.Reason.FAILED,
          "The promotion has begun, but can't end. Repeat it. " + String.join(" ", offer.losses()));
    }
  }

  /** Returns false if another command has written its decision first. */
  private boolean decidesFirst() {
    var losses = lossesOf(choice);
    if (isOthers(claim)) {
      losses.add(OTHER_STANDBY);
    } else if (claim.isEmpty() && offer.stop().isPresent()) {
      losses.add("The former cluster is closed, but can be opened again, and accept later writes.");
    }
    var takeover =
        new ArchivedStops.Takeover(
            claim
                .map(ArchivedStops.Claim::promotion)
                .orElse(ArchivedStops.newPromotionId(plan.id())),
            offer.stop().map(FinalSegment::stop),
            choice.state().cut().segment(),
            reopenings);
    if (stops.standingOf(takeover) == ArchivedStops.Standing.VOID) {
      coordination.thaw();
      throw refusal(
          "The former cluster has just been opened again. The standby goes on following.");
    }
    var erasure = losses.isEmpty() ? lastErasure() : Optional.<Long>empty();
    var own = decisionFor(choice, losses, Optional.of(takeover), erasure);
    decision = coordination.decide(own);
    return decision.cluster().id().equals(own.cluster().id());
  }

  /**
   * If the note is missing or can't be read, the nodes remove all deleted data from their files.
   */
  private Optional<Long> lastErasure() {
    return ifReadable(
            () -> OperatorNotes.ofErasures(archive).newest().map(OperatorNotes.Note::segmentAtMost))
        .flatMap(note -> note)
        .or(() -> Optional.of(Long.MAX_VALUE));
  }

  private void repeat() {
    var standing = decision.standingIn(archive);
    var isConfirmed = standing == ArchivedStops.Standing.HOLDS && decision.isFormerShutOut();
    var earlier =
        "An earlier command has promoted this standby as of " + decision.state().cut().time();
    if (standing == ArchivedStops.Standing.VOID) {
      throw new BackupException(BackupException.Reason.REFUSED, coordination.abandonment());
    } else if (!isForced && !(isConfirmed && decision.losses().isEmpty())) {
      throw new BackupException(
          BackupException.Reason.REFUSED,
          earlier
              + (isConfirmed
                  ? ", with --force."
                  : ", but the archive does not confirm that the former cluster has been shut out"
                      + " since.")
              + " It lacks any later write of the former cluster. To accept that, add --force.");
    }
    decision = coordination.decide(decision);
    if (!isConfirmed) {
      repeatUnconfirmed(earlier + ". The former cluster may have accepted writes since.");
    }
  }

  /** The archive may have become writable since the earlier command. */
  private void repeatUnconfirmed(String loss) {
    readArchive(); // It throws if the archive is that of another cluster.
    fenceIfWritable(
        () -> {
          if (stops.hasArchive()) {
            decision
                .takeover()
                .ifPresentOrElse(stops::promoteByForce, () -> stops.promoteByForce(plan.id()));
          }
        });
    coordination.waiveConfirmation();
    var losses = new ArrayList<>(decision.losses());
    losses.add(loss);
    if (isOthers(claim) && !losses.contains(OTHER_STANDBY)) {
      losses.add(OTHER_STANDBY);
    }
    decision =
        new StandbyCoordination.Decision(
            decision.state(),
            decision.cluster(),
            decision.highestOffset(),
            losses,
            claim.isPresent(),
            Optional.empty(),
            decision.takeover(),
            decision.erasure());
  }

  /** Reads as much as the damage of the archive permits. */
  private Offer readArchive() {
    var losses = new ArrayList<String>();
    try {
      var stop = readFinalSegment(losses);
      tail.refresh();
      plan.requireSource(tail, coordination);
      archivedOffset = Math.max(archivedOffset, tail.end().offset());
      try {
        if (stop.isPresent()) {
          return new Offer(Optional.of(tail.after(stop.get())), stop, losses);
        }
      } catch (BackupException e) {
        losses.add(e.getMessage());
      }
      return new Offer(Optional.of(tail.newest()), Optional.empty(), losses);
    } catch (BackupException e) {
      losses.add(e.getMessage());
      return new Offer(Optional.empty(), Optional.empty(), losses.stream().distinct().toList());
    }
  }

  /**
   * A {@code ctl open} that comes too late voids the final segment, but no node opens, because each
   * finds the promotion. So a segment at which this command has fenced the cluster stays valid.
   */
  private Optional<FinalSegment> readFinalSegment(List<String> losses) {
    try {
      var stop = stops.finalSegment().or(() -> fencedAt.filter(it -> claim.isPresent()));
      if (stop.isEmpty()) {
        losses.add(
            "The archive has no final segment, so the former cluster may have acknowledged later"
                + " writes. For a final segment, run `pekko-raft ctl close` there.");
      }
      return stop;
    } catch (BackupException e) {
      if (e.reason() != BackupException.Reason.DAMAGED) {
        throw e;
      }
      losses.add(e.getMessage());
      return Optional.empty();
    }
  }

  private List<String> lossesOf(Choice choice) {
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
  private Optional<Choice> choose(List<StandbyReport> reports) {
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
  private void chooseWhileFrozen() {
    var reports = recentReports();
    var best = choose(reports);
    if (best.filter(Choice::isOfArchive).isEmpty()) {
      var waiting = new Stopwatch(clock);
      while (!reports.stream().allMatch(StandbyReport::isFrozen)
          && !waiting.hasPassed(FREEZE_TIMEOUT)) {
        pause.run();
        reports = recentReports();
      }
      best = choose(reports.stream().filter(StandbyReport::isFrozen).toList());
    }
    if (best.isEmpty()) {
      coordination.thaw();
    }
    choice = best.orElseThrow(this::noChoice);
  }

  private BackupException noChoice() {
    return refusal(
        (offer.state().isEmpty()
                ? String.join(" ", offer.losses()) + " And no state has a replica of each group"
                : "Not each group has a replica")
            + " on a node that has reported in the last minute. See `pekko-raft backup standby`,"
            + " and compare the clocks."
            + (claim.isEmpty()
                ? ""
                : " The former cluster is shut out already. Repeat this command, or run"
                    + " `pekko-raft ctl open --force` there."));
  }

  /** Ends a restore that does not follow the archive, if all its nodes have the data. */
  void decideIfComplete(RestoreSource source) {
    var reports = coordination.reports(plan);
    if (reports.stream().filter(it -> it.data().equals(plan.end())).count() == plan.nodes()) {
      var state = plan.end().orElseThrow();
      state.snapshots().requireClock(now(), state.cut().time());
      source.refresh();
      archivedOffset = source.end().offset();
      coordination.decide(
          decisionFor(
              new Choice(state, reports, true), List.of(), Optional.empty(), Optional.empty()));
    }
  }

  private StandbyCoordination.Decision decisionFor(
      Choice choice,
      List<String> losses,
      Optional<ArchivedStops.Takeover> takeover,
      Optional<Long> erasure) {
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
    if (!isForced && fencedAt.isPresent() && losses.isEmpty()) {
      cluster = cluster.withFinalSnapshots();
    }
    var highest =
        coordination.reports(plan).stream()
            .mapToLong(StandbyReport::offsetBound)
            .reduce(Math.max(archivedOffset, state.cut().offset()), Math::max);
    return new StandbyCoordination.Decision(
        state,
        cluster,
        highest,
        losses,
        claim.isPresent(),
        fencedAt.map(FinalSegment::stop),
        takeover,
        erasure);
  }

  private Instant now() {
    return Stopwatch.wallTime(clock);
  }

  private static BackupException refusal(String reasons) {
    return new BackupException(
        BackupException.Reason.REFUSED, "The standby is not promoted. " + reasons);
  }
}

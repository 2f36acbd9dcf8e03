package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchiveTail;
import io.pekkoraft.internal.recovery.archive.ArchivedState;
import io.pekkoraft.internal.recovery.archive.ArchivedStops;
import io.pekkoraft.internal.recovery.archive.ErasureRecords;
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
 * Implements {@code pekko-raft backup promote}, which turns a standby into a new cluster. A standby
 * is a set of nodes that continuously restore the archive (the continuous backup) of the <em>former
 * cluster</em>. The archive receives the writes in uploads called <em>segments</em>. The promotion
 * first <em>fences</em> the former cluster, by writing an object to the archive that makes that
 * cluster reject writes (it is then <em>shut out</em>). It then stores a <em>decision</em>, which
 * fixes the archive position (the <em>cut</em>) at which all standby nodes stop, and the id and
 * nodes of the new cluster. The decision also lists any possible data loss.
 *
 * <p>The command and the nodes communicate through the objects of a {@link StandbyCoordination}.
 * The decision is such an object. Each node also stores a periodic <em>report</em> there, which
 * says what data the node has restored. These objects can be kept in a different directory or
 * bucket than the archive, so that they survive the loss of the archive.
 *
 * <p>A cluster that has lost its connection to the archive looks like a stopped cluster, but
 * continues to acknowledge writes. For a planned failover, an operator therefore first
 * <em>closes</em> the former cluster with {@code ctl close}. The cluster then stops accepting
 * writes and declares a {@link FinalSegment}, which proves that the archive contains all
 * acknowledged writes to the event store. A promotion without this proof requires {@code --force}.
 *
 * <p>The cut is normally the end of the archive, to which each node advances on its own once it has
 * read the decision. If the archive is lost, the nodes cannot advance, and may have stopped at
 * different segments. In that case, the cut is the newest position at which every event group (a
 * Raft group that stores a share of the event store's entities) has a replica on some node. The
 * nodes that have stopped elsewhere join the new cluster without data.
 *
 * <p>A decision cannot be changed, because nodes may already have carried it out. However, the
 * decision becomes <em>void</em> if the former cluster is reopened for writes, for example with
 * {@code ctl open --force}. The reopening is recorded only in the archive, and not in the decision.
 * A repeated command therefore checks the archive before it reports an earlier decision, and fails
 * if the archive shows that the decision is void, even with {@code --force}.
 *
 * <p>The command is a state machine with the states in {@link State}, and {@link #transition} lists
 * all transitions. It stores nothing on its own machine. If it is interrupted, the next command
 * starts in the first state and finds the objects that the earlier command has written.
 *
 * <p>The methods block. They throw an {@link IllegalStateException} if they find that the archive
 * belongs to another cluster or does not honor conditional writes, and a {@link BackupException}
 * for other failures. An instance can be used only once.
 */
public final class Promotion {
  /**
   * How long the command waits for the nodes to report that they have stopped applying segments.
   * The timeout is long, because a node may first have to wait for a request to the lost archive to
   * time out.
   */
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

  /**
   * The data that the archive can provide. The field is set in {@code CHECKING}, and is updated in
   * {@code FREEZING}.
   */
  private Offer offer;

  /**
   * The highest event store offset (position in the order of all writes) that this command has seen
   * in the archive. If this command makes the decision, the new cluster assigns only higher
   * offsets.
   */
  private long archivedOffset;

  /**
   * How often {@code ctl open --force} had reopened the former cluster before this promotion, or
   * empty if that count could not be read. A higher count in the archive later shows that the
   * former cluster has been reopened since; see {@link ArchivedStops.Takeover#reopenings}.
   */
  private Optional<Long> reopenings = Optional.empty();

  /**
   * The fencing object in the archive, which makes the former cluster reject writes, or empty if no
   * such object is known. The promotion of another standby may have written it.
   */
  private Optional<ArchivedStops.Claim> claim = Optional.empty();

  /**
   * True if {@link #claim} is present, and the command that has written the fencing object can no
   * longer revoke it.
   */
  private boolean isFormerShutOut;

  /**
   * The final segment at which {@code FENCING} has fenced the closed former cluster, or empty if
   * the cluster was not fenced at a final segment.
   */
  private Optional<FinalSegment> fencedAt = Optional.empty();

  /**
   * The data with which the new cluster starts, and the nodes that bootstrap the cluster. The field
   * is set in {@code CHOOSING}.
   */
  private Choice choice;

  /**
   * The decision, which may come from another command. The field is set before the state {@code
   * REPEATING} or {@code PROMOTED} is entered.
   */
  private StandbyCoordination.Decision decision;

  /** The states of the command. */
  private enum State {
    /** Looks for the decision of an earlier command. */
    STARTING,
    /**
     * Rejects a promotion that cannot succeed, or that is unsafe and lacks {@code --force}. Nothing
     * has been changed yet.
     */
    CHECKING,
    /**
     * Makes the former cluster reject writes. That cluster normally keeps rejecting them until an
     * operator runs {@code ctl open --force}. With {@code --force}, the promotion continues even if
     * this fencing fails.
     */
    FENCING,
    /**
     * Freezes the standby nodes, which tells them to pause, and then finds the end of the archive.
     */
    FREEZING,
    /**
     * Chooses the state of the data with which the new cluster starts, and the nodes that bootstrap
     * the cluster.
     */
    CHOOSING,
    /**
     * Writes the decision. Each node then turns its directory into a data directory of the new
     * cluster, without this command.
     */
    DECIDING,
    /**
     * Checks that the decision of another command has not become void. With {@code --force}, this
     * state also tries to fence the former cluster if the archive does not confirm that the other
     * command has done so.
     */
    REPEATING,
    PROMOTED
  }

  /**
   * The data that the archive can provide for the new cluster.
   *
   * @param state the state of the data, or empty if the archive cannot be read or has nothing that
   *     can be restored
   * @param stop the final segment of the closed former cluster. It is present only if {@code state}
   *     contains all event store writes that the cluster acknowledged before it was closed
   * @param losses sentences that explain why {@code state} may be missing acknowledged writes
   */
  private record Offer(
      Optional<ArchivedState> state, Optional<FinalSegment> stop, List<String> losses) {}

  /**
   * A candidate for the state with which the new cluster starts.
   *
   * @param founders the reports of the nodes that have this state or can load it from the archive
   * @param isOfArchive true if the archive provides the state, and false if the state was taken
   *     from a node's report
   */
  private record Choice(ArchivedState state, List<StandbyReport> founders, boolean isOfArchive) {}

  /**
   * Creates the command, and reads the standby's {@link StandbyCoordination.Plan} and its list of
   * nodes from {@code coordination}.
   *
   * @param pause sleeps briefly. It is called between polls while the command waits for the nodes'
   *     reports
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
   * Promotes the standby and returns the decision. If an earlier command has already promoted the
   * standby, that decision is checked and returned instead.
   *
   * @param isForced true to promote even if acknowledged writes may be lost or the nodes are not
   *     ready
   */
  public StandbyCoordination.Decision run(boolean isForced) {
    this.isForced = isForced;
    var state = State.STARTING;
    while (state != State.PROMOTED) {
      state = transition(state);
    }
    return decision;
  }

  /**
   * Performs the action of a state, and returns the next state. Any action may throw, which aborts
   * the command.
   */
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
      throw refusal(
          "These nodes were started without --follow, so they run an ordinary restore, which"
              + " completes without a promotion.");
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

  /**
   * Fences the former cluster at its final segment, for a promotion without {@code --force}. The
   * archive holds only one fencing object, so this also keeps other standbys of the same archive
   * from being promoted without {@code --force}. Rejects the promotion if the fencing fails or
   * another standby was first, because two clusters could then accept writes.
   */
  private void fence() {
    try {
      if (!archive.store().honorsConditionalWrites("")) {
        throw new IllegalStateException(
            "The standby is not promoted. "
                + StandbyCoordination.whyNotFenceable(archive)
                + " To promote nevertheless, stop the former cluster, and add --force.");
      }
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
    isFormerShutOut = true;
  }

  /**
   * Fences the former cluster for a promotion with {@code --force}, if the archive is writable. The
   * former cluster reads only one object to detect a promotion, so fencing works even if all other
   * objects of the archive are corrupt.
   */
  private void fenceByForce() {
    fenceIfWritable(() -> {
      var isExclusive = offer.stop().isPresent() && archive.store().honorsConditionalWrites("");
      if (!(isExclusive && tryToFenceAtFinalSegment()) && stops.hasArchive()) {
        stops.promoteByForce(plan.id());
      }
    });
  }

  private void fenceIfWritable(Runnable write) {
    var hasFailed = false;
    try {
      write.run();
    } catch (BackupException e) {
      // Continue, because the write may have succeeded nevertheless. If it has not, the decision
      // contains a warning.
      hasFailed = true;
    }
    claim = ifReadable(() -> stops.claimOf(plan.id())).flatMap(it -> it);
    // After a failed write, the fencing object may belong to a stalled command, which will revoke
    // it on finding that the former cluster has been opened.
    isFormerShutOut =
        claim.isPresent()
            && (!hasFailed || ifReadable(() -> stops.share(claim.get().promotion())).orElse(false));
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
          "The promotion has begun, but could not be completed. Repeat this command. "
              + String.join(" ", offer.losses()));
    }
  }

  /** Stores the decision. Returns false if another command has stored its own decision first. */
  private boolean decidesFirst() {
    var losses = lossesOf(choice);
    if (isOthers(claim)) {
      losses.add(OTHER_STANDBY);
    } else if (offer.stop().isPresent() && !(isFormerShutOut && offer.stop().equals(fencedAt))) {
      losses.add(
          "The former cluster was closed, but may be opened again, and accept later writes.");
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
          "The former cluster has just been opened again. The standby continues to follow the"
              + " archive.");
    }
    // If a later erasure could still succeed, the nodes must remove all deleted data.
    var isComplete = claim.isPresent() && closesErasures(claim.get().promotion());
    var erasure =
        losses.isEmpty()
            ? lastErasure().map(segment -> isComplete ? segment : Long.MAX_VALUE)
            : Optional.<Long>empty();
    var own = decisionFor(choice, losses, Optional.of(takeover), erasure);
    decision = coordination.decide(own);
    return decision.cluster().id().equals(own.cluster().id());
  }

  /**
   * Makes each later {@code ctl erase} of the former cluster fail, even on a node that does not see
   * the fencing object yet. Returns false if the archive can't be written.
   */
  private boolean closesErasures(String promotion) {
    try {
      new ErasureRecords(archive).closeFor(promotion);
      return true;
    } catch (BackupException e) {
      return false;
    }
  }

  /**
   * Returns an upper bound for the number of the segment that was the newest in the archive when
   * {@code ctl erase} last ran in the former cluster. A deletion only hides data, and that command
   * removes the hidden bytes from the files. Each standby node must also remove the data that was
   * deleted up to that segment, before it becomes a node of the new cluster.
   *
   * <p>The number comes from a note that the former cluster leaves in the archive. If the note is
   * missing or unreadable, or its number may be too low, the result is {@code Long.MAX_VALUE},
   * which makes the nodes remove all deleted data from their files.
   */
  private Optional<Long> lastErasure() {
    return ifReadable(() ->
            OperatorNotes.ofErasures(archive)
                .confirmNewest()
                .map(OperatorNotes.Note::segmentAtMost))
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
              + " The standby does not have any writes that the former cluster accepted after that"
              + " time. To accept that, add --force.");
    }
    decision = coordination.decide(decision);
    if (!isConfirmed) {
      repeatUnconfirmed(earlier + ". The former cluster may have accepted writes since.");
    }
  }

  /**
   * Completes a command with {@code --force} that has found an earlier decision, if the archive
   * does not confirm that the former cluster has been shut out ever since that decision. Tries to
   * fence the former cluster again, because the archive may have become writable since the earlier
   * command.
   *
   * <p>A decision that lists no possible data loss promises that no write is lost. That is true
   * only while the former cluster is shut out, so the nodes normally carry out such a decision only
   * if the archive confirms the fencing. This method lets them continue without the confirmation
   * (see {@link StandbyCoordination#waiveConfirmation}). In return, it adds {@code loss} to the
   * sentences that warn the operator of possible data loss.
   */
  private void repeatUnconfirmed(String loss) {
    readArchive(); // This call throws if the archive belongs to another cluster.
    fenceIfWritable(() -> {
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
            isFormerShutOut,
            Optional.empty(),
            decision.takeover(),
            decision.erasure());
  }

  /**
   * Returns the best state that the archive can provide. A corrupt or unreadable archive does not
   * fail this method; the problems are listed in {@link Offer#losses}.
   */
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
        losses.add(problemOf(e));
      }
      return new Offer(Optional.of(tail.newest()), Optional.empty(), losses);
    } catch (BackupException e) {
      losses.add(problemOf(e));
      return new Offer(Optional.empty(), Optional.empty(), losses.stream().distinct().toList());
    }
  }

  /**
   * Returns what is wrong with the archive. The {@link RestoreSource} wraps that problem in advice
   * for a restore that has failed, such as "Nothing was changed", which is false for a promotion.
   */
  private static String problemOf(BackupException error) {
    return error.getCause() instanceof BackupException problem
        ? problemOf(problem)
        : error.getMessage();
  }

  /**
   * Returns the final segment of the closed former cluster. If there is no valid final segment,
   * adds the reason to {@code losses} and returns empty.
   *
   * <p>Once this command has fenced the cluster at a final segment, this method normally returns
   * that segment even if the archive has since marked it as invalid. The mark can come from a
   * {@code ctl open} that was too late to prevent the fencing. No write can follow the segment in
   * that case, because each node of the former cluster finds the fencing object and keeps rejecting
   * writes.
   */
  private Optional<FinalSegment> readFinalSegment(List<String> losses) {
    try {
      var stop = stops.finalSegment().or(() -> fencedAt.filter(it -> claim.isPresent()));
      if (stop.isEmpty()) {
        losses.add(
            "The archive has no final segment, so the former cluster may have acknowledged later"
                + " writes. To get a final segment, run `pekko-raft ctl close` on the former"
                + " cluster.");
      }
      return stop;
    } catch (BackupException e) {
      if (e.reason() != BackupException.Reason.DAMAGED) {
        throw e;
      }
      losses.add(problemOf(e));
      return Optional.empty();
    }
  }

  private List<String> lossesOf(Choice choice) {
    var losses = new ArrayList<>(offer.losses());
    var saved = choice.state().snapshots();
    saved
        .plainGroups()
        .forEach((name, source) ->
            losses.add(
                plan.shape().peers().containsKey(name)
                    ? "The plain group "
                        + name
                        + " has only the state of its snapshot as of "
                        + source.time()
                        + "."
                    : "The plain group "
                        + name
                        + " is not in the base backup from which the standby was set up, so the"
                        + " new cluster does not have that group."));
    for (var name : saved.missing()) {
      losses.add("The archive has no snapshot of the machine group " + name + ".");
    }
    return losses;
  }

  private List<StandbyReport> recentReports() {
    var now = now();
    return coordination.reports(plan).stream().filter(it -> it.isRecent(now)).toList();
  }

  /**
   * Returns an objection if an event group does not have a majority of its replicas on nodes that
   * are following the archive, and an empty list otherwise. The former cluster must not be shut out
   * in favor of a cluster that may need hours to load its data.
   */
  private List<String> unreadyGroups(List<StandbyReport> reports) {
    var following =
        reports.stream()
            .filter(it -> it.state() == StandbyReport.State.FOLLOWING && it.data().isPresent())
            .toList();
    var unready = groupsWithFewer(plan.shape().replicas() / 2 + 1, following);
    return unready.isEmpty()
        ? List.of()
        : List.of(
            "In the event groups "
                + unready
                + ", at least half of the replicas are on standby nodes that are not following the"
                + " archive; see `pekko-raft backup standby`.");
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

  /**
   * Returns the newest state for which every event group has at least one replica on a reporting
   * node, or empty if there is no such state. The candidates are the archive's state and, only with
   * {@code --force} and without a final segment, the states in the nodes' reports. If the archive
   * and a node have equally new states, the archive's state is preferred.
   */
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

  /**
   * Chooses the data with which the new cluster starts. If the archive's data is not the best
   * candidate, the choice depends on the nodes' reports. This method then waits up to {@link
   * #FREEZE_TIMEOUT} for the nodes to report that they are frozen (have stopped applying segments),
   * and uses only the reports of frozen nodes. A report can be several seconds old, so a node that
   * is not frozen may already have newer data than it has reported.
   */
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
                ? String.join(" ", offer.losses())
                    + " In addition, there is no restored point in time for which each event group"
                    + " has a replica"
                : "Not every event group has a replica")
            + " on a node that has reported in the last minute. See `pekko-raft backup standby`,"
            + " and compare this machine's clock with the clocks of the standby's nodes."
            + (!isFormerShutOut
                ? ""
                : " The former cluster is shut out already. Repeat this command, or run"
                    + " `pekko-raft ctl open --force` on the former cluster."));
  }

  /**
   * Stores the decision for an ordinary restore, if all of its nodes have reported that they have
   * reached the requested point. Does nothing otherwise. An ordinary restore runs the same {@link
   * Standby} nodes, but stops at a fixed point instead of following the archive, and needs no
   * promote command.
   */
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
            .map(it ->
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
        isFormerShutOut,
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

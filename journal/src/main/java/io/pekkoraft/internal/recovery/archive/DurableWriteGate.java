package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.BackgroundJob.Next;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.group.WriteGate;
import io.pekkoraft.internal.recovery.backup.NodeFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a node closed for writes, even across restarts, for as long as a standby may rely on the
 * node being closed. This class controls the node's in-memory {@link WriteGate}, which rejects
 * writes while it is closed.
 *
 * <p>A standby is a copy of the data that follows the archive (the continuous backup), and a
 * <em>promotion</em> turns the standby into a new cluster. Before a planned promotion, {@code ctl
 * close} performs a <em>stop</em>: it closes the nodes and declares a <em>final segment</em>. A
 * segment is one upload to the archive, and the final segment is the one up to which the archive
 * contains every acknowledged write. If the operator decides against the promotion, {@code ctl
 * open} ends the stop by marking its final segment as invalid in the archive.
 *
 * <p>Suppose that {@code ctl close} declares segment 42 final, and the nodes then restart while the
 * archive is unreachable. If they accepted writes again, a promotion would still find that
 * declaration and would lose those writes. Each node therefore records its {@link State} on its
 * disk in a {@link Mark}. Only the {@link Event}s in the table {@link #TRANSITIONS} change the
 * state, and a restart is not such an event.
 *
 * <p>Two rules ensure that a planned promotion loses no acknowledged write, regardless of the order
 * in which other nodes and commands write to the archive:
 *
 * <ol>
 *   <li>{@link #closeFor} returns only when the gate is closed and the mark is durable. A final
 *       segment is declared only after that call has returned on nodes that hold a majority of the
 *       peers of each Raft group, so that the remaining nodes cannot form a quorum. This applies to
 *       the groups that store this library's replicated journal, and to those in which {@code
 *       ClusterRaft} runs the application's state machines.
 *   <li>A stop and a promotion each keep the node closed independently, until the archive contains
 *       an object that ends the stop or revokes the promotion. A missing object never opens the
 *       node, because all objects appear to be missing while the archive's volume is not mounted.
 * </ol>
 *
 * The only exception to the second rule is the setting {@code archive.final-segment = off}, with
 * which an operator opens a node whose archive is lost. The setting never overrules a promotion
 * that the node can read in its archive.
 *
 * <p>If {@code ctl open} and a planned promotion run at the same time, at most one of them takes
 * effect, because both try to create the same object in the archive (see {@link
 * ArchivedStops#hasEnded} and {@link ArchivedStops#promote}).
 *
 * <p>An open node accepts writes even if the archive is unreachable. Every 30 seconds, it checks in
 * the background whether a standby has been promoted by force, that is, without a final segment.
 *
 * <p>The gate is also closed while the {@link ForeignArchiveGuard} objects. That reason is not part
 * of the {@link State}, because no standby relies on it.
 *
 * <p>This class is not thread-safe. It is owned by a background job of the {@link OrderlyStop}.
 */
public final class DurableWriteGate {
  private static final Logger LOG = LoggerFactory.getLogger(DurableWriteGate.class);

  private static final Duration CHECK_WHILE_CLOSED = Duration.ofSeconds(2);
  private static final Duration CHECK_WHILE_OPEN = Duration.ofSeconds(30);

  /**
   * Indicates whether the node is closed for writes, and why. The node accepts writes only in the
   * state {@code OPEN}, and its machine groups serve reads until a promotion.
   */
  enum State {
    OPEN(false, false),
    /**
     * The command {@code ctl close} has closed the node. This state does not fail the node's
     * readiness check.
     */
    CLOSED(true, false),
    /**
     * A standby has been promoted although this node was not closed by {@code ctl close}. The node
     * fails its readiness check.
     */
    PROMOTED(false, true),
    /**
     * The node was closed by {@code ctl close}, and a standby has been promoted. The node fails its
     * readiness check.
     */
    CLOSED_AND_PROMOTED(true, true);

    private final boolean hasStop;
    private final boolean hasPromotion;

    State(boolean hasStop, boolean hasPromotion) {
      this.hasStop = hasStop;
      this.hasPromotion = hasPromotion;
    }
  }

  enum Event {
    /**
     * A {@link StopAttempt}, the job that runs {@code ctl close}, has asked this node to close for
     * writes.
     */
    CLOSE_REQUESTED,
    /**
     * The stop that closed this node has ended: its final segment is invalid, and no promotion can
     * use that segment any more.
     */
    STOP_ENDED,
    /** The archive contains a promotion that is not yet recorded in the node's {@link Mark}. */
    PROMOTION_FOUND,
    /**
     * The archive contains no promotion, and records that the promotion in the node's {@link Mark}
     * has been revoked.
     */
    PROMOTION_REVOKED,
    /** The node has started with {@code archive.final-segment = off}, and found no promotion. */
    OVERRIDDEN
  }

  private record Transition(State from, Event event, State to) {}

  /**
   * All allowed state transitions. Any other combination of a state and an event is a programming
   * error.
   */
  private static final List<Transition> TRANSITIONS =
      List.of(
          new Transition(State.OPEN, Event.CLOSE_REQUESTED, State.CLOSED),
          new Transition(State.OPEN, Event.PROMOTION_FOUND, State.PROMOTED),
          new Transition(State.CLOSED, Event.CLOSE_REQUESTED, State.CLOSED),
          new Transition(State.CLOSED, Event.STOP_ENDED, State.OPEN),
          new Transition(State.CLOSED, Event.PROMOTION_FOUND, State.CLOSED_AND_PROMOTED),
          new Transition(State.CLOSED, Event.OVERRIDDEN, State.OPEN),
          new Transition(State.PROMOTED, Event.CLOSE_REQUESTED, State.CLOSED_AND_PROMOTED),
          new Transition(State.PROMOTED, Event.PROMOTION_FOUND, State.PROMOTED),
          new Transition(State.PROMOTED, Event.PROMOTION_REVOKED, State.OPEN),
          new Transition(State.PROMOTED, Event.OVERRIDDEN, State.OPEN),
          new Transition(
              State.CLOSED_AND_PROMOTED, Event.CLOSE_REQUESTED, State.CLOSED_AND_PROMOTED),
          new Transition(
              State.CLOSED_AND_PROMOTED, Event.PROMOTION_FOUND, State.CLOSED_AND_PROMOTED),
          new Transition(State.CLOSED_AND_PROMOTED, Event.PROMOTION_REVOKED, State.CLOSED),
          new Transition(State.CLOSED_AND_PROMOTED, Event.OVERRIDDEN, State.OPEN));

  /**
   * The record that a node keeps on its disk to remember why it is closed for writes. The
   * components {@code stop} and {@code promotion} determine the node's {@link State}.
   *
   * @param stop the stop ({@code ctl close}) that has closed this node, if any
   * @param promotion the ID of the promotion of a standby that this node has found in the archive,
   *     if any
   * @param overridden a stop that was ended by the setting {@code archive.final-segment = off}, and
   *     whose final segment this node has yet to invalidate in the archive
   */
  record Mark(
      Optional<CloseAttempt> stop, Optional<String> promotion, Optional<CloseAttempt> overridden) {
    static final Mark NONE = new Mark(Optional.empty(), Optional.empty(), Optional.empty());

    State state() {
      if (promotion.isPresent()) {
        return stop.isPresent() ? State.CLOSED_AND_PROMOTED : State.PROMOTED;
      }
      return stop.isPresent() ? State.CLOSED : State.OPEN;
    }

    Mark withOverridden(Optional<CloseAttempt> next) {
      return new Mark(stop, promotion, next);
    }
  }

  private final WriteGate gate;
  private final boolean isEnabled;
  private final Consumer<Mark> storage;

  private Mark mark;

  /** True until the first {@link #check} of a closed node that the setting may open. */
  private boolean isOverridePending;

  /** True if {@link #mark} has changed since it was last written to disk successfully. */
  private boolean isUnsaved;

  /**
   * The reason why the last {@link #check} failed, for example an unreachable archive, or empty if
   * it succeeded. If no archive is configured, the field says so.
   */
  private Optional<String> problem;

  /**
   * The reason why this node fails its readiness check: a promotion, or {@link #foreignArchive}.
   * The readiness check reads this field from any thread.
   */
  private volatile Optional<String> whyNotReady = Optional.empty();

  private volatile Optional<String> whyStopped = Optional.empty();
  private volatile Optional<String> foreignArchive = Optional.empty();

  /**
   * Opens or closes {@code gate} according to the saved mark.
   *
   * @param isEnabled the value of the setting {@code archive.final-segment}. If false, a closed
   *     node is opened, unless the first {@link #check} finds a promotion
   * @param storage a function that stores a mark durably
   */
  DurableWriteGate(
      WriteGate gate, boolean hasArchive, boolean isEnabled, Mark saved, Consumer<Mark> storage) {
    this.gate = gate;
    this.problem = hasArchive ? Optional.empty() : Optional.of("The archive is off.");
    this.isEnabled = isEnabled;
    this.storage = storage;
    this.mark = saved;
    this.isOverridePending = !isEnabled && state() != State.OPEN;
    if (!hasArchive) {
      overrideUnless(() -> false);
    }
    updateGate();
  }

  private void overrideUnless(BooleanSupplier isPromoted) {
    var opens = isOverridePending && !isPromoted.getAsBoolean();
    isOverridePending = false;
    if (opens) {
      LOG.warn(
          "This node was closed for writes, and opens because pekko-raft.archive.final-segment is"
              + " off. A standby that is promoted from its archive will be missing the writes that"
              + " the cluster accepts from now on.");
      on(Event.OVERRIDDEN, mark.withOverridden(mark.stop().or(mark::overridden)));
    }
  }

  private boolean showsPromotion(ArchivedStops archived) {
    try {
      return archived.promotion().isPresent()
          || mark.stop().filter(archived::has).flatMap(it -> archived.end(it.number())).isPresent();
    } catch (BackupException | UncheckedIOException unreadable) {
      return false; // The setting exists for a lost archive.
    }
  }

  /**
   * Loads the node's saved state, and normally closes the node for writes if it was closed before
   * it restarted. Call this method before the node's Raft peers start. A node without a data
   * directory (the directory for its stored data) keeps its state in memory only. This method
   * blocks.
   *
   * @throws UncheckedIOException if the saved state cannot be read
   */
  public static DurableWriteGate of(ActorSystem<?> system, boolean hasArchive) {
    var gate = PeerRegistry.get(system).gate();
    var isEnabled = system.settings().config().getBoolean("pekko-raft.archive.final-segment");
    var simulated = system.settings().setup().get(ArchiveNode.Simulated.class);
    if (simulated.isPresent() || !Placement.hasDataDir(system)) {
      var kept = simulated.map(it -> it.mark).orElseGet(() -> new AtomicReference<>(Mark.NONE));
      return new DurableWriteGate(gate, hasArchive, isEnabled, kept.get(), kept::set);
    }
    var file = NodeFile.in(DataDirectory.of(system), "closed-mark", Mark.class);
    return new DurableWriteGate(gate, hasArchive, isEnabled, read(file), mark -> write(file, mark));
  }

  static Mark read(NodeFile<Mark> file) {
    try {
      return file.read().orElse(Mark.NONE);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "This node can't tell whether it was closed for writes: "
              + e.getMessage()
              + ". If the other nodes accept writes, or the cluster has no standby, delete ["
              + file
              + "].",
          e);
    }
  }

  private static void write(NodeFile<Mark> file, Mark mark) {
    try {
      file.write(mark);
    } catch (IOException e) {
      throw new UncheckedIOException("[" + file + "] can't be written: " + e + ".", e);
    }
  }

  State state() {
    return mark.state();
  }

  /**
   * Closes this node for writes as part of a stop, and returns when that state is durable. Stops
   * are numbered consecutively, and a newer stop replaces an older stop in the mark.
   *
   * @throws IllegalStateException if the node cannot take part in this stop, because {@code
   *     archive.final-segment} is off or because the node is already closed by a different stop
   *     with the same or a higher number
   */
  void closeFor(CloseAttempt stop) {
    if (!isEnabled) {
      throw new IllegalStateException("Each node needs pekko-raft.archive.final-segment = on.");
    }
    if (mark.stop().filter(it -> it.number() >= stop.number() && !it.equals(stop)).isPresent()) {
      throw new IllegalStateException("Another node is closing the cluster.");
    }
    on(Event.CLOSE_REQUESTED, new Mark(Optional.of(stop), mark.promotion(), Optional.empty()));
  }

  /**
   * Opens or closes the node according to the stops and promotions in the archive. This method
   * blocks.
   *
   * @param hasUsedArchive returns true if this node has a record of reading a segment (an uploaded
   *     object with writes) from the configured archive location
   * @return the delay until the next check
   */
  Next check(ArchivedStops archived, BooleanSupplier hasUsedArchive) {
    try {
      follow(archived, hasUsedArchive);
      problem = Optional.empty();
    } catch (BackupException | UncheckedIOException e) {
      var isNews = problem.isEmpty();
      problem = Optional.of(ExceptionCauses.reasonOf(e));
      if (isNews && state() != State.OPEN) {
        LOG.warn("{}", refusal());
      }
    }
    updateGate();
    var isSettled = state() == State.OPEN && mark.overridden().isEmpty();
    return Next.after(isSettled ? CHECK_WHILE_OPEN : CHECK_WHILE_CLOSED);
  }

  private void follow(ArchivedStops archived, BooleanSupplier hasUsedArchive) {
    overrideUnless(() -> showsPromotion(archived));
    if (mark.overridden().filter(archived::has).isPresent()) {
      archived.override(mark.overridden().get().number());
      mark = mark.withOverridden(Optional.empty());
      isUnsaved = true;
    }
    followPromotion(archived, hasUsedArchive);
    if (state() == State.CLOSED) {
      followStop(archived, mark.stop().orElseThrow());
    }
    save();
  }

  /**
   * Updates the node's state if a promotion has appeared in the archive or has been revoked.
   *
   * <p>An open node ignores a promotion in an archive that the node has never used. Suppose that a
   * standby of cluster A is promoted and becomes cluster B, and that B is started with the archive
   * location of A by mistake. B is not allowed to write to that archive, but the promotion recorded
   * there must close only A. The same applies if B was restored from a backup.
   */
  private void followPromotion(ArchivedStops archived, BooleanSupplier hasUsedArchive) {
    var promotion =
        archived.promotion().filter(it -> state() != State.OPEN || hasUsedArchive.getAsBoolean());
    if (promotion.equals(mark.promotion())) {
      return;
    }
    if (promotion.isPresent()) {
      on(Event.PROMOTION_FOUND, new Mark(mark.stop(), promotion, mark.overridden()));
    } else if (archived.isRevoked(mark.promotion().orElseThrow())) {
      on(Event.PROMOTION_REVOKED, mark);
    } else {
      throw otherLocation(archived);
    }
  }

  private void followStop(ArchivedStops archived, CloseAttempt stop) {
    if (!archived.has(stop)) {
      throw otherLocation(archived);
    }
    if (archived.hasEnded(stop)) {
      on(Event.STOP_ENDED, mark);
    }
  }

  private static BackupException otherLocation(ArchivedStops archived) {
    return archived
        .archive()
        .refused("is not the archive that this node used when the cluster was closed for writes.");
  }

  /**
   * Enters the state that {@link #TRANSITIONS} specifies for an event. The gate is updated before
   * the mark is written, so that a failing disk cannot keep the node open.
   *
   * @param facts the known stop and promotion. Each is kept in the new mark only if the new state
   *     includes it
   */
  private void on(Event event, Mark facts) {
    var before = state();
    var next =
        TRANSITIONS.stream()
            .filter(it -> it.from() == before && it.event() == event)
            .findFirst()
            .orElseThrow(
                () -> new IllegalStateException(event + " is impossible in the state " + before))
            .to();
    mark =
        new Mark(
            facts.stop().filter(it -> next.hasStop),
            facts.promotion().filter(it -> next.hasPromotion),
            facts.overridden());
    isUnsaved = true;
    updateGate();
    if (next == State.OPEN) {
      LOG.info("This node accepts writes again.");
    } else if (next.hasPromotion && !before.hasPromotion) {
      LOG.error("{}", refusal());
    }
    save();
  }

  /**
   * Writes the mark to disk if it has unsaved changes. The periodic {@link #check} also calls this
   * method, so a failed write is retried.
   */
  private void save() {
    if (isUnsaved) {
      storage.accept(mark);
      isUnsaved = false;
    }
  }

  private void updateGate() {
    var closedPeers = mark.stop().map(CloseAttempt::peers).orElse(List.of());
    if (state() == State.OPEN) {
      foreignArchive.ifPresentOrElse(reason -> gate.close(reason, List.of()), gate::open);
    } else if (state().hasPromotion) {
      gate.closeAsOutdated(refusal(), closedPeers);
    } else {
      gate.close(refusal(), closedPeers);
    }
    whyStopped = gate.refusal().filter(it -> state() != State.OPEN);
    whyNotReady = whyStopped.filter(it -> state().hasPromotion).or(() -> foreignArchive);
  }

  /** Applies the decision of the {@link ForeignArchiveGuard}. */
  void setForeignArchive(Optional<String> reason) {
    foreignArchive = reason;
    updateGate();
    reason.ifPresent(it -> LOG.error("{}", it));
  }

  /** Rejects writes until the {@link ForeignArchiveGuard} decides. Call this before peers start. */
  public void awaitOwnership() {
    foreignArchive = ForeignArchiveGuard.UNCONFIRMED;
    updateGate();
  }

  /** Returns the objection of the {@link ForeignArchiveGuard}. This method is thread-safe. */
  Optional<String> foreignArchive() {
    return foreignArchive;
  }

  /** Returns why a stop or a promotion has closed this node. This method is thread-safe. */
  Optional<String> whyStopped() {
    return whyStopped;
  }

  private String refusal() {
    var reason =
        switch (state()) {
          case OPEN -> "";
          case CLOSED ->
              "An operator has closed the cluster for writes. Promote its standby, or run"
                  + " `pekko-raft ctl open`.";
          case PROMOTED, CLOSED_AND_PROMOTED ->
              "The cluster is closed for writes, because its standby was promoted. Stop its nodes."
                  + " To give up the standby and its writes instead, stop the standby, and run"
                  + " `pekko-raft ctl open --force`.";
        };
    return problem
        .map(it ->
            reason
                + " "
                + it
                + " If no standby was or will be promoted, restart the nodes with"
                + " pekko-raft.archive.final-segment = off.")
        .orElse(reason);
  }

  /**
   * Returns the problem that makes this node fail its readiness check once the node has found that
   * a standby was promoted or that the archive belongs to another cluster, or an empty list
   * otherwise. This method is thread-safe.
   */
  public List<Problem> problems() {
    return whyNotReady.stream()
        .map(it -> Problem.notReady("This node accepts no writes.").withAdvice(it))
        .toList();
  }
}

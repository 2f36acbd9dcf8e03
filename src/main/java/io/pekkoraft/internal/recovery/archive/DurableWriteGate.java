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
 * Keeps one node's {@link WriteGate} closed for as long as a standby may rely on that, also across
 * restarts.
 *
 * <p>For example, {@code ctl close} declares segment 42 final, and the nodes then restart while the
 * archive is unreachable. If they accepted writes, a promotion would still find that declaration,
 * and would lose these writes. So each node records its {@link State} in a {@link Mark} on its
 * disk. Only the {@link Event}s in the table {@link #TRANSITIONS} change that state, and a restart
 * is not one of them. A node that is open never waits for the archive. It only checks for a forced
 * promotion every 30 seconds.
 *
 * <p>Two rules make this safe, in whichever order other nodes and commands write to the archive:
 *
 * <ol>
 *   <li>{@link #closeFor} returns only when the gate is closed and the mark is durable. A final
 *       segment is declared only after a majority of each group has replied to that request.
 *   <li>A stop and a promotion each keep the node closed on their own, until the archive has an
 *       object that ends them. A missing object ends nothing, because an unmounted location lacks
 *       every object. {@link ArchivedStops#hasEnded} and {@link ArchivedStops#promote} decide the
 *       race between {@code ctl open} and a promotion.
 * </ol>
 *
 * <p>The only exception is the setting {@code archive.final-segment = off}, with which an operator
 * opens a node whose archive is lost.
 *
 * <p>Not thread-safe: it belongs to a job of the {@link OrderlyStop}.
 */
public final class DurableWriteGate {
  private static final Logger LOG = LoggerFactory.getLogger(DurableWriteGate.class);

  private static final Duration CHECK_WHILE_CLOSED = Duration.ofSeconds(2);
  private static final Duration CHECK_WHILE_OPEN = Duration.ofSeconds(30);

  /** The node accepts writes only in the state {@code OPEN}, and serves reads in all states. */
  enum State {
    OPEN(false, false),
    /** {@code ctl close} has closed the node. It is still ready. */
    CLOSED(true, false),
    /** A standby was promoted, although this node took part in no stop. It is not ready. */
    PROMOTED(false, true),
    /** The node was closed, and a standby was promoted. It is not ready. */
    CLOSED_AND_PROMOTED(true, true);

    private final boolean hasStop;
    private final boolean hasPromotion;

    State(boolean hasStop, boolean hasPromotion) {
      this.hasStop = hasStop;
      this.hasPromotion = hasPromotion;
    }
  }

  enum Event {
    /** A {@link StopAttempt} asks this node to close. */
    CLOSE_REQUESTED,
    /** The final segment of the node's stop is void, and no promotion can use it any more. */
    STOP_ENDED,
    /** The archive has a promotion that the mark does not name yet. */
    PROMOTION_FOUND,
    /** The archive has no promotion, and records that the one in the mark was revoked. */
    PROMOTION_REVOKED,
    /** The node has started with {@code archive.final-segment = off}. */
    OVERRIDDEN
  }

  private record Transition(State from, Event event, State to) {}

  /** All changes of the state. Any other pair of a state and an event is a programming error. */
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
   * What a node keeps on its disk. The first two components determine its state.
   *
   * @param stop the stop that has closed this node
   * @param promotion the id of a promotion that this node has seen
   * @param overridden a stop that the setting has ended, and whose final segment this node must
   *     still void in the archive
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

  /** Whether {@link #mark} has changed since it was last written successfully. */
  private boolean isUnsaved;

  /** Why the last check could not read the archive, or write the mark. */
  private Optional<String> problem;

  /** Read by the readiness check, on any thread. */
  private volatile Optional<String> whyNotReady = Optional.empty();

  /**
   * @param isEnabled the setting {@code archive.final-segment}
   * @param storage makes a mark durable
   */
  DurableWriteGate(
      WriteGate gate, boolean hasArchive, boolean isEnabled, Mark saved, Consumer<Mark> storage) {
    this.gate = gate;
    this.problem = hasArchive ? Optional.empty() : Optional.of("The archive is off.");
    this.isEnabled = isEnabled;
    this.storage = storage;
    this.mark = saved;
    if (!isEnabled && state() != State.OPEN) {
      LOG.warn(
          "This node was closed for writes, and opens because pekko-raft.archive.final-segment is"
              + " off. A standby that is promoted from its archive lacks the writes from now on.");
      on(Event.OVERRIDDEN, saved.withOverridden(saved.stop().or(saved::overridden)));
    }
    updateGate();
  }

  /**
   * Closes the node if it was closed before its start, so call it before the peers start. A node
   * without a data directory keeps its mark in memory. Blocks.
   *
   * @throws UncheckedIOException if the mark can't be read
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
   * Returns when the node is durably closed.
   *
   * @throws IllegalStateException if it does not take part in this stop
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
   * Opens or closes the node as the archive says, and tells when to look again. Blocks.
   *
   * @param hasUsedArchive whether this node has ever confirmed a segment at this location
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
    if (mark.overridden().filter(archived::has).isPresent()) {
      archived.override(mark.overridden().get().number());
      mark = mark.withOverridden(Optional.empty());
      isUnsaved = true;
    }
    if (isEnabled) {
      followPromotion(archived, hasUsedArchive);
    }
    if (state() == State.CLOSED) {
      followStop(archived, mark.stop().orElseThrow());
    }
    save();
  }

  /**
   * The promoted cluster, or another restore, may be started with the former cluster's location by
   * mistake. The archive refuses that cluster, but the promotion there must not close it.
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
    return archived.archive().refused("is not the one that this node had when it was closed.");
  }

  /**
   * Enters the state that the table gives for an event. The gate changes before the mark is
   * written, so that a failing disk does not keep the node open.
   *
   * @param facts the stop and the promotion that are known, of which the new state keeps its own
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

  /** Each check calls this too, so a write that has failed is repeated. */
  private void save() {
    if (isUnsaved) {
      storage.accept(mark);
      isUnsaved = false;
    }
  }

  private void updateGate() {
    if (state() == State.OPEN) {
      gate.open();
    } else {
      gate.close(refusal(), mark.stop().map(CloseAttempt::peers).orElse(List.of()));
    }
    whyNotReady = gate.refusal().filter(it -> state().hasPromotion);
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
        .map(
            it ->
                reason
                    + " "
                    + it
                    + " If no standby was or will be promoted, restart the nodes with"
                    + " pekko-raft.archive.final-segment = off.")
        .orElse(reason);
  }

  /** Why this node is not ready. Thread-safe. */
  public List<Problem> problems() {
    return whyNotReady.stream()
        .map(it -> Problem.notReady("This node accepts no writes.").withAdvice(it))
        .toList();
  }
}

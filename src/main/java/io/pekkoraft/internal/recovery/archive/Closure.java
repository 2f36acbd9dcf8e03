package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.Causes;
import io.pekkoraft.internal.core.common.util.Job.Next;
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
 * <p>Example: all nodes shut down, and declare segment 42 final. If they started again and accepted
 * writes while the archive is unreachable, a promotion would still find that declaration, and lose
 * these writes. So each node has a mark on its disk, and opens only when the archive says that the
 * cluster has resumed, and that no standby is promoted. A node without a mark never waits for the
 * archive. It only looks for a forced promotion now and then.
 *
 * <p>Not thread-safe: it belongs to a job of the {@link OrderlyStop}.
 */
public final class Closure {
  private static final Logger LOG = LoggerFactory.getLogger(Closure.class);

  private static final Duration CHECK_WHILE_CLOSED = Duration.ofSeconds(2);
  private static final Duration CHECK_WHILE_OPEN = Duration.ofSeconds(30);

  private final WriteGate gate;
  private final boolean isEnabled;
  private final Consumer<Mark> storage;

  private Mark mark;

  /** Whether the mark is from a shutdown of all nodes, which the start of this process ends. */
  private boolean mustResume;

  /** Why the last check could not read the archive, or write the mark. */
  private Optional<String> problem;

  /** Read by the readiness check, on any thread. */
  private volatile Optional<String> whyNotReady = Optional.empty();

  /**
   * What a node keeps on its disk.
   *
   * @param stop the stop that has closed this node
   * @param promotion the id of a promotion that this node has seen
   * @param overridden a stop that a setting has ended, and whose final segment is not void yet
   */
  record Mark(Optional<Stop> stop, Optional<String> promotion, Optional<Stop> overridden) {
    static final Mark NONE = new Mark(Optional.empty(), Optional.empty(), Optional.empty());
  }

  private enum State {
    OPEN,
    /** By an operator. The node serves reads. */
    HELD,
    /** By a shutdown of all nodes. */
    STOPPED,
    PROMOTED
  }

  /**
   * @param isEnabled the setting {@code archive.final-segment}
   * @param storage makes a mark durable
   */
  Closure(
      WriteGate gate, boolean hasArchive, boolean isEnabled, Mark saved, Consumer<Mark> storage) {
    this.gate = gate;
    this.problem = hasArchive ? Optional.empty() : Optional.of("The archive is off.");
    this.isEnabled = isEnabled;
    this.storage = storage;
    this.mark = saved;
    this.mustResume = saved.stop().filter(it -> !it.isHeld()).isPresent();
    if (!isEnabled && state() != State.OPEN) {
      LOG.warn(
          "This node was closed for writes, and opens because pekko-raft.archive.final-segment is"
              + " off. A standby that is promoted from its archive lacks the writes from now on.");
      save(new Mark(Optional.empty(), Optional.empty(), saved.stop().or(saved::overridden)));
    }
    updateGate();
  }

  /**
   * Closes the node if it was closed before its start, so call it before the peers start. A node
   * without a data directory keeps its mark in memory. Blocks.
   *
   * @throws UncheckedIOException if the mark can't be read
   */
  public static Closure of(ActorSystem<?> system, boolean hasArchive) {
    var gate = PeerRegistry.get(system).gate();
    var isEnabled = system.settings().config().getBoolean("pekko-raft.archive.final-segment");
    var simulated = system.settings().setup().get(ArchiveNode.Simulated.class);
    if (simulated.isPresent() || !Placement.hasDataDir(system)) {
      var kept = simulated.map(it -> it.mark).orElseGet(() -> new AtomicReference<>(Mark.NONE));
      return new Closure(gate, hasArchive, isEnabled, kept.get(), kept::set);
    }
    var file = NodeFile.in(DataDirectory.of(system), "closed-mark", Mark.class);
    return new Closure(gate, hasArchive, isEnabled, read(file), mark -> write(file, mark));
  }

  private static Mark read(NodeFile<Mark> file) {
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

  /** Thread-safe. */
  boolean isEnabled() {
    return isEnabled;
  }

  private State state() {
    if (mark.promotion().isPresent()) {
      return State.PROMOTED;
    }
    return mark.stop().map(it -> it.isHeld() ? State.HELD : State.STOPPED).orElse(State.OPEN);
  }

  /**
   * Returns when the node is durably closed.
   *
   * @throws IllegalStateException if it does not take part in this stop
   */
  void closeFor(Stop stop) {
    if (!isEnabled) {
      throw new IllegalStateException("Each node needs pekko-raft.archive.final-segment = on.");
    }
    if (mark.stop().filter(it -> it.number() >= stop.number() && !it.equals(stop)).isPresent()) {
      throw new IllegalStateException("Another node is closing the cluster.");
    }
    mustResume = false;
    save(new Mark(Optional.of(stop), mark.promotion(), Optional.empty()));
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
      problem = Optional.of(Causes.reasonOf(e));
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
      archived.resume(mark.overridden().get().number());
      save(new Mark(mark.stop(), mark.promotion(), Optional.empty()));
    }
    if (isEnabled) {
      followPromotion(archived, hasUsedArchive);
      if (mark.promotion().isEmpty()) {
        mark.stop().ifPresent(stop -> followStop(archived, stop));
      }
    }
  }

  /**
   * The promoted cluster, or another restore, may be started with the former one's location by
   * mistake. The archive refuses it, but the promotion there must not close it.
   */
  private void followPromotion(ArchivedStops archived, BooleanSupplier hasUsedArchive) {
    var promotion =
        archived.promotion().filter(it -> state() != State.OPEN || hasUsedArchive.getAsBoolean());
    if (promotion.isEmpty() && mark.promotion().filter(it -> !archived.isRevoked(it)).isPresent()) {
      throw otherLocation(archived);
    }
    if (!promotion.equals(mark.promotion())) {
      save(new Mark(mark.stop(), promotion, mark.overridden()));
    }
  }

  private static BackupException otherLocation(ArchivedStops archived) {
    return archived.archive().refused("is not the one that this node had when it was closed.");
  }

  private void followStop(ArchivedStops archived, Stop stop) {
    if (!archived.has(stop)) {
      throw otherLocation(archived);
    }
    if (mustResume) {
      archived.resume(stop.number());
    }
    // In this order, because a promotion takes the opposite one: see ArchivedStops.
    if (archived.hasResumedSince(stop.number()) && archived.promotion().isEmpty()) {
      save(Mark.NONE);
    }
  }

  /** The gate comes first, so that a failing disk does not keep the node open. */
  private void save(Mark next) {
    var before = state();
    mark = next;
    updateGate();
    if (state() == State.OPEN && before != State.OPEN) {
      LOG.info("This node accepts writes again.");
    } else if (state() == State.PROMOTED && before != State.PROMOTED) {
      LOG.error("{}", refusal());
    }
    storage.accept(next);
  }

  private void updateGate() {
    if (state() == State.OPEN) {
      gate.open();
    } else {
      gate.close(refusal(), mark.stop().map(Stop::peers).orElse(List.of()));
    }
    whyNotReady = gate.refusal().filter(it -> state() != State.HELD);
  }

  private String refusal() {
    var reason =
        switch (state()) {
          case OPEN -> "";
          case HELD ->
              "An operator has closed the cluster for writes. Promote its standby, or run"
                  + " `pekko-raft ctl open`.";
          case STOPPED ->
              "The cluster was closed for writes when all nodes stopped. It opens after a start,"
                  + " when it has noted that in its archive.";
          case PROMOTED ->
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

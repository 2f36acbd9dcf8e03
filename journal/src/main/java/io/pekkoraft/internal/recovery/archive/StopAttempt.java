package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.recovery.archive.ClosingNodes.Archived;
import io.pekkoraft.internal.recovery.archive.ClosingNodes.Progress;
import io.pekkoraft.internal.recovery.archive.ClosingNodes.Report;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The job behind {@code ctl close}. It closes a cluster for writes, and declares a {@link
 * FinalSegment} in the backup archive, so that a standby can take over without losing an
 * acknowledged write. The archive receives the writes in uploads called segments, and the final
 * segment is the one up to which the archive contains every acknowledged write. A standby is a copy
 * of the data that keeps applying the newest segments.
 *
 * <p>The fact that no new segments arrive in the archive does not prove that the archive is
 * complete, because a cluster that is cut off from its archive looks the same as a stopped cluster.
 * The nodes therefore first promise durably not to acknowledge any further writes ({@link
 * DurableWriteGate}), and only a segment that is started after that promise is declared final.
 *
 * <p>The nodes that respond must hold a majority of the peers of each Raft group. This applies to
 * the event store's groups, and to the groups in which {@code ClusterRaft} runs the application's
 * state machines. {@link io.pekkoraft.internal.core.group.WriteGate} explains why the remaining
 * nodes cannot acknowledge writes either.
 */
final class StopAttempt implements BackgroundJob {
  private static final Logger LOG = LoggerFactory.getLogger(StopAttempt.class);

  private static final Duration RETRY_AFTER = Duration.ofMillis(100);

  /**
   * How long the job waits in one state for a missing leader or archiver (the node that uploads to
   * the archive), for example during an election, before the attempt fails.
   */
  static final Duration PATIENCE = Duration.ofSeconds(10);

  private static final int MAX_FAILURES = 3;

  private final ClosingNodes nodes;
  private final ArchivedStops stops;
  private final LongSupplier nanoTime;

  private final CompletableFuture<Done> result = new CompletableFuture<>();

  private State state = State.SURVEYING;
  private long enteredNanos;
  private int failures;

  /**
   * The request of the current state. Empty before the request is sent, and when it has to be
   * repeated.
   */
  private Optional<Pending> pending = Optional.empty();

  private List<Report> participants = List.of();
  private Optional<CloseAttempt> stop = Optional.empty();
  private Optional<BackupException> failure = Optional.empty();

  private enum State {
    /**
     * The job asks the nodes that hold replicas for their status, to find the nodes that take part.
     */
    SURVEYING,
    /**
     * The job asks the archiver to upload all data so far. This shows that the archive works and
     * belongs to this cluster, before the job closes any node.
     */
    CATCHING_UP,
    CLOSING,
    /**
     * The job waits for the event groups (the Raft groups that store the event store's entities) to
     * commit the writes that they accepted before the nodes were closed.
     */
    DRAINING,
    ARCHIVING,
    /** The job tells the nodes that the attempt is over, whether it has succeeded or failed. */
    ENDING,
    ENDED
  }

  private record Pending(CompletableFuture<?> reply, Supplier<State> nextState) {}

  StopAttempt(ClosingNodes nodes, ArchivedStops stops, LongSupplier nanoTime) {
    this.nodes = nodes;
    this.stops = stops;
    this.nanoTime = nanoTime;
  }

  /**
   * Returns a future that completes when the final segment has been declared, or fails with a
   * {@link BackupException}. This method is thread-safe.
   */
  CompletableFuture<Done> result() {
    return result;
  }

  @Override
  public Next step() {
    if (result.isDone()) {
      return Next.END;
    }
    try {
      if (pending.isEmpty()) {
        pending = Optional.of(request());
      }
      var reply = pending.get().reply();
      return reply.isDone() ? enter(pending.get().nextState().get()) : Next.when(reply);
    } catch (RuntimeException e) {
      return enter(++failures < MAX_FAILURES ? state : giveUp(ExceptionCauses.reasonOf(e)));
    }
  }

  private Pending request() {
    return switch (state) {
      case SURVEYING -> pending(nodes.survey(), this::onSurvey);
      case CATCHING_UP -> pending(nodes.archiveAll(participants), this::onCaughtUp);
      case CLOSING -> pending(nodes.close(participants, stop.orElseThrow()), this::onClosed);
      case DRAINING -> pending(nodes.areDrained(participants), this::onDrained);
      case ARCHIVING -> pending(nodes.archiveAll(participants), this::onArchived);
      case ENDING, ENDED -> pending(nodes.announceEnd(), reports -> end());
    };
  }

  private static <T> Pending pending(CompletableFuture<T> reply, Function<T, State> nextState) {
    return new Pending(reply, () -> nextState.apply(reply.join()));
  }

  private Next enter(State next) {
    pending = Optional.empty();
    if (next == state) {
      return Next.after(RETRY_AFTER);
    }
    state = next;
    enteredNanos = nanoTime.getAsLong();
    failures = 0;
    return next == State.ENDED ? Next.END : Next.NOW;
  }

  private State onSurvey(List<Report> reports) {
    participants = reports.stream().filter(it -> it.progress() != Progress.LEAVING).toList();
    return nodes.whyNoMajority(participants).map(this::giveUp).orElse(State.CATCHING_UP);
  }

  private State onCaughtUp(Optional<Archived> archived) {
    if (archived.isEmpty()) {
      return waitFor("No node writes the archive.");
    } else if (stops.promotion().isPresent()) {
      return giveUp("A standby has already been promoted.");
    }
    stop = stops.begin(ClosingNodes.peersOf(participants));
    return stop.isPresent() ? State.CLOSING : giveUp("Another node is closing the cluster.");
  }

  /**
   * Checks again that the closed nodes hold a majority of each Raft group of the event store and of
   * {@code ClusterRaft}, because replicas may have moved since the nodes were first queried. From
   * now on, the peers of these groups that run on closed nodes send messages only to each other, so
   * a replica can no longer move to a node that has not been closed.
   */
  private State onClosed(List<Report> closed) {
    if (!ClosingNodes.peersOf(closed).equals(ClosingNodes.peersOf(participants))) {
      return giveUp("A node was replaced while the cluster was being closed.");
    }
    return nodes.whyNoMajority(closed).map(this::giveUp).orElse(State.DRAINING);
  }

  private State onDrained(boolean areDrained) {
    return areDrained ? State.ARCHIVING : waitFor("An event group has no leader with a quorum.");
  }

  private State onArchived(Optional<Archived> archived) {
    if (archived.isEmpty()) {
      return waitFor("No node writes the archive.");
    }
    var last = archived.get();
    var number = stop.orElseThrow().number();
    var end = new FinalSegment(number, last.segment(), last.object(), last.machines());
    stops.declare(end);
    if (!stops.finalSegment().equals(Optional.of(end))) {
      return giveUp(
          "The cluster was opened, or closed again, by another request during this attempt.");
    }
    LOG.info("The cluster is closed for writes, and the archive has its final segment.");
    return State.ENDING;
  }

  private State waitFor(String obstacle) {
    return nanoTime.getAsLong() - enteredNanos < PATIENCE.toNanos() ? state : giveUp(obstacle);
  }

  private State giveUp(String reason) {
    var staysClosed = stop.filter(it -> !reopens(it)).isPresent();
    var message =
        "The archive has no final segment. "
            + reason
            + (staysClosed
                ? " Nodes may be closed for writes."
                : " This attempt leaves no node closed.");
    LOG.info("{}", message);
    failure = Optional.of(new BackupException(BackupException.Reason.FAILED, message));
    return State.ENDING;
  }

  /**
   * Records in the archive that the failed attempt is canceled, so that the nodes accept writes
   * again. If a participating node was already closed before this attempt, the method cancels
   * nothing and returns false, because canceling would also undo that earlier closing. The method
   * also returns false if the archive is unreachable. In both cases, nodes may stay closed.
   */
  private boolean reopens(CloseAttempt failed) {
    if (participants.stream().anyMatch(it -> it.refusal().isPresent())) {
      return false;
    }
    try {
      stops.resume(failed.number());
      return true;
    } catch (BackupException unreachable) {
      return false;
    }
  }

  private State end() {
    failure.ifPresentOrElse(result::completeExceptionally, () -> result.complete(Done.done()));
    return State.ENDED;
  }
}

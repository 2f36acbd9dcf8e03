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
 * Closes a cluster for writes, and declares a {@link FinalSegment}.
 *
 * <p>The last segment of a silent archive proves nothing, because a cluster that is cut off from
 * its archive looks stopped. So the nodes first promise to acknowledge no further write ({@link
 * DurableWriteGate}), and only a segment that begins after that is declared final. The nodes that
 * answer must have a majority of each group; see {@link io.pekkoraft.internal.core.group.WriteGate}
 * for the others.
 */
final class StopAttempt implements BackgroundJob {
  private static final Logger LOG = LoggerFactory.getLogger(StopAttempt.class);

  private static final Duration RETRY_AFTER = Duration.ofMillis(100);

  /** How long a state waits for an election. */
  static final Duration PATIENCE = Duration.ofSeconds(10);

  private static final int MAX_FAILURES = 3;

  private final ClosingNodes nodes;
  private final ArchivedStops stops;
  private final LongSupplier nanoTime;

  private final CompletableFuture<Done> result = new CompletableFuture<>();

  private State state = State.SURVEYING;
  private long enteredNanos;
  private int failures;

  /** The request of the current state; empty until it is sent, and when it is to be repeated. */
  private Optional<Pending> pending = Optional.empty();

  private List<Report> participants = List.of();
  private Optional<CloseAttempt> stop = Optional.empty();
  private Optional<BackupException> failure = Optional.empty();

  private enum State {
    /** Finds the nodes that take part. */
    SURVEYING,
    /** Shows that the archive works and is the cluster's own, while writes still go on. */
    CATCHING_UP,
    CLOSING,
    /** Waits for the writes that the event groups had accepted before. */
    DRAINING,
    ARCHIVING,
    /** Tells the nodes that the attempt is over. */
    ENDING,
    ENDED
  }

  private record Pending(CompletableFuture<?> reply, Supplier<State> nextState) {}

  StopAttempt(ClosingNodes nodes, ArchivedStops stops, LongSupplier nanoTime) {
    this.nodes = nodes;
    this.stops = stops;
    this.nanoTime = nanoTime;
  }

  /** Completes with the final segment, or fails with a {@link BackupException}. Thread-safe. */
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

  /** Replicas may have moved since the survey. From now on, none can move to an open node. */
  private State onClosed(List<Report> closed) {
    if (!ClosingNodes.peersOf(closed).equals(ClosingNodes.peersOf(participants))) {
      return giveUp("A node has been replaced.");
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
      return giveUp("The cluster was opened, or closed anew, at the same time.");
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

  /** Lets the nodes open again, unless they were closed before this attempt. */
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

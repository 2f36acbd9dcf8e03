package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.state.ProjectionRequests;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.view.LocalInstances.Failure;
import io.pekkoraft.internal.projection.view.LocalInstances.Report;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.projection.ProjectionId;

/**
 * What an instance has achieved and how it has failed, over all its runs. The status shows it, and
 * the back-off depends on it. Only the {@link InstanceActor} uses it.
 */
final class InstanceProgress {
  /** What a run tells its actor. */
  sealed interface Event {}

  /**
   * @param offsets all that the run knows to be stored now
   */
  record Committed(int envelopes, List<StoredOffset> offsets) implements Event {}

  /**
   * The handler has failed on an envelope, or the source can't deserialize an event.
   *
   * @param place names the envelope, without its content
   * @param offset by which an operator can skip it
   * @param endsRun false if the envelope is tried again, or skipped
   */
  record EnvelopeFailed(Throwable cause, String place, String offset, boolean endsRun)
      implements Event {}

  /** Work beside the events has failed, such as filling an index. The run goes on. */
  record UpkeepFailed(Throwable cause) implements Event {}

  /** A run that has nothing to do for so many polls has recovered from earlier failures. */
  private static final int IDLE_POLLS = 60;

  private final ProjectionId id;
  private final ClusterClock clock;

  private List<StoredOffset> offsets = List.of();
  private long buildNumber = ProjectionRequests.SERVED;
  private long committed;
  private int idlePolls;

  /** Since the last commit. It counts each failed run, and each failure that a run has survived. */
  private int failures;

  /** Since the last commit. */
  private int failedRuns;

  private Optional<Failure> lastFailure = Optional.empty();

  /** Pekko's observers get the handler's own exception, so its place can't travel with it. */
  private Optional<EnvelopeFailed> lastLocated = Optional.empty();

  InstanceProgress(ProjectionId id, ClusterClock clock) {
    this.id = id;
    this.clock = clock;
  }

  void runBegins(ProjectionState state) {
    buildNumber = state.header().buildNumber();
    offsets = state.offsets();
    idlePolls = 0;
  }

  void apply(Event event) {
    if (event instanceof Committed commit) {
      committed += commit.envelopes();
      offsets = commit.offsets();
      forgetFailures();
    } else if (event instanceof EnvelopeFailed failure) {
      lastLocated = Optional.of(failure);
      if (!failure.endsRun()) {
        count(failure.cause());
      }
    } else if (event instanceof UpkeepFailed failure && failures == 0) {
      show(failure.cause()); // It must not hide the failure of an event, which may need a skip.
    }
  }

  /** Returns how many runs in a row have failed. */
  int runFailed(Throwable cause) {
    count(cause);
    return ++failedRuns;
  }

  private void count(Throwable cause) {
    show(cause);
    failures++;
  }

  private void show(Throwable cause) {
    var located = lastLocated.filter(it -> it.cause() == cause);
    var place = located.map(it -> " (at " + it.place() + ")");
    var now = Instant.ofEpochMilli(clock.read().millis());
    lastFailure =
        Optional.of(
            new Failure(
                now,
                PrintableText.line(cause + place.orElse("")),
                located.map(EnvelopeFailed::offset)));
  }

  /** A poll has found the run without an envelope. */
  void wasIdle() {
    if (++idlePolls >= IDLE_POLLS) {
      forgetFailures();
    }
  }

  void forgetFailures() {
    failures = 0;
    failedRuns = 0;
  }

  /** The stored offsets as the latest run has last read or committed them. */
  List<StoredOffset> offsets() {
    return offsets;
  }

  Report report(boolean hasEnded, Optional<Instant> pendingSince) {
    return new Report(
        id.name(), id.key(), buildNumber, hasEnded, failures, lastFailure, committed, pendingSince);
  }
}

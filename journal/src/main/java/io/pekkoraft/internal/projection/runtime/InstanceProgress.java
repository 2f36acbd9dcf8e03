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
 * Tracks the commits and failures of one projection instance across all its runs. The projection
 * status shows this information, and the back-off before a restart depends on it. A <em>run</em> is
 * one execution of the instance, from a start until it stops or fails. A run <em>commits</em>
 * envelopes by storing their offsets.
 *
 * <p>Only the {@link InstanceActor} accesses an object of this class, so it is not thread-safe.
 */
final class InstanceProgress {
  /** A notification that a run sends to its {@link InstanceActor}. */
  sealed interface Event {}

  /**
   * Reports that the run has committed envelopes.
   *
   * @param envelopes the number of committed envelopes
   * @param offsets all stored offsets that are known to the run after this commit
   */
  record Committed(int envelopes, List<StoredOffset> offsets) implements Event {}

  /**
   * Reports that an envelope could not be processed, for example because the handler has failed or
   * the source cannot deserialize the event.
   *
   * @param place a description that identifies the envelope without revealing its content
   * @param offset the offset with which an operator can skip the envelope
   * @param endsRun true if the failure is expected to terminate the run, and false if the envelope
   *     is retried or skipped
   */
  record EnvelopeFailed(Throwable cause, String place, String offset, boolean endsRun)
      implements Event {}

  /** Reports that background work of the run has failed. The run continues. */
  record UpkeepFailed(Throwable cause) implements Event {}

  /**
   * The number of idle checks of one run after which the failures of the instance are forgotten, as
   * they are after a commit. The {@link InstanceActor} checks the run about once a second. A check
   * is idle if the run has handled and committed all its envelopes.
   */
  private static final int IDLE_POLLS = 60;

  private final ProjectionId id;
  private final ClusterClock clock;

  private List<StoredOffset> offsets = List.of();
  private long buildNumber = ProjectionRequests.SERVED;
  private long committed;
  private int idlePolls;

  /**
   * The number of failures since the last commit or call of {@link #forgetFailures}. It counts each
   * failed run, and each reported failure on an envelope that was then retried or skipped.
   */
  private int failures;

  /**
   * The number of runs that have failed since the last commit or call of {@link #forgetFailures}.
   */
  private int failedRuns;

  private Optional<Failure> lastFailure = Optional.empty();

  /**
   * The latest failure on a particular envelope, which is used to show where an exception occurred.
   * This information is not carried by a wrapper exception, because Pekko's status observers must
   * receive the handler's original exception.
   */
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
      // The status shows only the last failure. Show a failure of background work only if no other
      // failure is counted, so that it cannot hide the offset of a failing envelope, which an
      // operator needs in order to skip that envelope.
      show(failure.cause());
    }
  }

  /** Records that a run has failed, and returns the number of consecutive failed runs. */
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

  /** Records that the run was idle at the actor's periodic check. */
  void wasIdle() {
    if (++idlePolls >= IDLE_POLLS) {
      forgetFailures();
    }
  }

  void forgetFailures() {
    failures = 0;
    failedRuns = 0;
  }

  /**
   * Returns the stored offsets as of the instance's last start, or as of the last commit of
   * envelopes that the run has reported since that start.
   */
  List<StoredOffset> offsets() {
    return offsets;
  }

  Report report(boolean hasEnded, Optional<Instant> pendingSince) {
    return new Report(
        id.name(), id.key(), buildNumber, hasEnded, failures, lastFailure, committed, pendingSince);
  }
}

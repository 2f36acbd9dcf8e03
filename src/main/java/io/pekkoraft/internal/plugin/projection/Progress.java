package io.pekkoraft.internal.plugin.projection;

import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.common.util.PrintableText;
import io.pekkoraft.internal.plugin.view.LocalInstances.Failure;
import io.pekkoraft.internal.plugin.view.LocalInstances.Report;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.projection.ProjectionId;

/** What an instance reports to the status, over all its runs. Thread-safe. */
final class Progress {
  private final ProjectionId id;
  private final ClusterClock clock;

  /** Bounds the memory if a flow drops envelopes for a long time. */
  private static final int MAX_PENDING = 4096;

  private record Pending(Object offset, long createdAt) {}

  private final Deque<Pending> pending = new ArrayDeque<>();
  private long committed;
  private int failedRuns;
  private int failures;
  private Map<Throwable, String> located = Map.of();
  private Optional<Failure> lastFailure = Optional.empty();

  Progress(ProjectionId id, ActorSystem<?> system) {
    this.id = id;
    this.clock = ClusterClock.get(system);
  }

  synchronized void runStarted() {
    pending.clear();
  }

  /**
   * @param createdAt in milliseconds since 1970; 0 if the source does not know it
   */
  synchronized void received(Object offset, long createdAt) {
    if (pending.size() == MAX_PENDING) {
      pending.removeLast();
    }
    pending.add(new Pending(offset, createdAt));
  }

  synchronized void committed(int envelopes, Object lastOffset) {
    committed += envelopes;
    while (!pending.isEmpty() && pending.remove().offset() != lastOffset) {}
    forgetFailures();
  }

  synchronized boolean isIdle() {
    return pending.isEmpty();
  }

  /** Remembers at which envelope a failure has occurred, which Pekko's observers get unwrapped. */
  synchronized void locate(Throwable cause, String place) {
    located = Map.of(cause, " (at " + place + ")");
  }

  synchronized void handlerFailed(Throwable cause) {
    failures++;
    lastFailure =
        Optional.of(
            new Failure(
                Instant.ofEpochMilli(clock.read().millis()),
                PrintableText.line(cause + located.getOrDefault(cause, ""))));
  }

  /** Returns how many runs in a row have failed. */
  synchronized int runFailed(Throwable cause) {
    handlerFailed(cause);
    return ++failedRuns;
  }

  synchronized void forgetFailures() {
    failedRuns = 0;
    failures = 0;
  }

  synchronized Report report(boolean hasEnded) {
    var since =
        Optional.ofNullable(pending.peek())
            .map(Pending::createdAt)
            .filter(it -> it > 0)
            .map(Instant::ofEpochMilli);
    return new Report(id.name(), id.key(), hasEnded, failures, lastFailure, committed, since);
  }
}

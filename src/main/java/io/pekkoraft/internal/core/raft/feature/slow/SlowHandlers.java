package io.pekkoraft.internal.core.raft.feature.slow;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.raft.peer.HandlerMonitor;
import io.pekkoraft.internal.core.raft.peer.HandlerMonitor.Call;
import io.pekkoraft.internal.core.raft.peer.HandlerMonitor.SlowCall;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.event.Level;

/** Names slow commands and queries in the status, the metrics and the log, also while they run. */
public final class SlowHandlers implements PeerFeature {
  private static final long SHOWN_FOR_NANOS = Duration.ofMinutes(1).toNanos();
  private static final long LOG_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  private final PeerContext context;
  private final HandlerMonitor monitor;

  /** The last slow command and the last slow query, by {@link Call#kind}. */
  private final SortedMap<String, SlowCall> latest = new TreeMap<>();

  private long nextLogNanos;

  public SlowHandlers(PeerContext context, HandlerMonitor monitor) {
    this.context = context;
    this.monitor = monitor;
    this.nextLogNanos = context.nanoTime();
    monitor.reportSlowCallsTo(this::record);
  }

  @Override
  public void onHeartbeat() {
    recordRunning();
  }

  @Override
  public void onPeerMessage(PeerMessage message) {
    recordRunning();
  }

  private void recordRunning() {
    for (Call call : monitor.running()) {
      long nanos = context.nanoTime() - call.startNanos();
      if (nanos >= HandlerMonitor.SLOW.toNanos()) {
        record(new SlowCall(call, nanos));
      }
    }
  }

  private void record(SlowCall slow) {
    Call call = slow.call();
    SlowCall before = latest.put(call.kind(), slow);
    long counted = before != null && before.call().equals(call) ? before.nanos() : 0;
    context.metrics().slowHandler(call.kind(), call.type(), Math.max(0, slow.nanos() - counted));
    if (context.nanoTime() - nextLogNanos >= 0) {
      nextLogNanos = context.nanoTime() + LOG_INTERVAL_NANOS;
      context.peerEventLog().log(Level.WARN, "{}.", text(slow));
    }
  }

  private String text(SlowCall slow) {
    long millis = Duration.ofNanos(slow.nanos()).toMillis();
    return monitor.running().contains(slow.call())
        ? "has been running " + slow.call().description() + " for " + millis + " ms"
        : "needed " + millis + " ms for " + slow.call().description();
  }

  public List<Problem> problems() {
    recordRunning();
    long now = context.nanoTime();
    return latest.values().stream()
        .filter(slow -> now - (slow.call().startNanos() + slow.nanos()) < SHOWN_FOR_NANOS)
        .map(slow ->
            Problem.of(Problem.Kind.SLOW_HANDLER, text(slow))
                .withAdvice(
                    "Requests to this group may have to wait for that handler. Make it faster, or"
                        + " split its work into several requests."))
        .toList();
  }
}

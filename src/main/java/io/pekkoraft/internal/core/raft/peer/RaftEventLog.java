package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.LogLevels;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.persistence.OnDiskStateMachine;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.slf4j.MDC;
import org.slf4j.event.Level;

/**
 * Publishes the {@link RaftEvent}s of one peer, such as a leader change, and logs them with SLF4J.
 * The components of the peer also write other log lines through this class.
 *
 * <p>Each log line has the peer's {@code group}, {@code peer}, {@code role} and {@code term} in its
 * MDC. The MDC is filled only when a line is logged, not for each message that the peer handles,
 * because most messages cause no log line.
 */
public final class RaftEventLog {
  private static final List<String> MDC_KEYS = List.of("group", "peer", "role", "term");

  private final ActorContext<?> context;
  private final PeerSetup setup;
  private final Supplier<?> term;
  private RaftStatus.Role role = RaftStatus.Role.RECOVERING;
  private BooleanSupplier isStopping = () -> false;

  public RaftEventLog(ActorContext<?> context, PeerSetup setup, Supplier<?> term) {
    this.context = context;
    this.setup = setup;
    this.term = term;
    // Set the logger name explicitly, because Pekko would otherwise name the logger after the first
    // class that uses it, such as a timer class.
    context.setLoggerName(RaftEventLog.class);
  }

  String group() {
    return setup.group();
  }

  PeerId peer() {
    return setup.id();
  }

  public void roleChanged(RaftStatus.Role next) {
    role = next;
  }

  /**
   * Sets the condition that indicates that the peer is about to be stopped. While the condition is
   * true, a failed leadership transfer or a lost quorum is not logged as a warning.
   */
  void stopsWhile(BooleanSupplier condition) {
    isStopping = condition;
  }

  public void publish(RaftEvent event) {
    var level = levelOf(event);
    if (LogLevels.isEnabled(context.getLog(), level)) {
      log(level, "{}", PrintableText.line(event.description()));
    }
    setup.environment().events().accept(event);
  }

  private Level levelOf(RaftEvent event) {
    if (event.isWarning() && !isPartOfStop(event)) {
      return Level.WARN;
    }
    if (endsProblem(event)) {
      return Level.INFO;
    }
    return event.isRoutine() ? Level.DEBUG : levelOfChanges();
  }

  /**
   * Returns true if the event reports the end of a leadership transfer or a lost quorum while the
   * peer is about to be stopped. Such an event needs no warning, because a leader can neither
   * transfer its leadership nor keep its quorum when all nodes stop at once.
   */
  private boolean isPartOfStop(RaftEvent event) {
    return (event instanceof RaftEvent.LeadershipTransferEnded
            || event instanceof RaftEvent.QuorumLost)
        && isStopping.getAsBoolean();
  }

  private static boolean endsProblem(RaftEvent event) {
    return event instanceof RaftEvent.QuorumRegained
        || event instanceof RaftEvent.DiskRecovered
        || event instanceof RaftEvent.DataRepaired
        || event instanceof RaftEvent.ApplyResumed;
  }

  /**
   * Returns the log level for ordinary changes, such as a new leader. The level is DEBUG if the
   * state machine implements {@link OnDiskStateMachine}, and INFO otherwise. The groups of the
   * event store (the library's replicated storage for Pekko Persistence) have such a state machine.
   * A node runs many of these groups, and logs a summary instead.
   */
  Level levelOfChanges() {
    return setup.machine() instanceof OnDiskStateMachine ? Level.DEBUG : Level.INFO;
  }

  /**
   * Writes a log line that begins with the names of the group and the peer.
   *
   * @param message the rest of the line, with a {@code {}} placeholder for each of {@code values}
   */
  public void log(Level level, String message, Object... values) {
    MDC.put("group", group());
    MDC.put("peer", peer().value());
    MDC.put("role", role.name());
    MDC.put("term", term.get().toString());
    try {
      var arguments = Stream.concat(Stream.of(group(), peer()), Stream.of(values));
      LogLevels.log(context.getLog(), level, "{}/{} " + message, arguments.toArray());
    } finally {
      MDC_KEYS.forEach(MDC::remove);
    }
  }
}

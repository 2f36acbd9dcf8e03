package io.pekkoraft.testkit;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.apache.pekko.dispatch.Mailbox;

/**
 * Computes a hash of all events of a simulated run. {@link Simulation} compares the hashes of two
 * runs with the same seed to verify that a failure is reproducible. A trace can also keep the most
 * recent events as text, for the failure message.
 *
 * <p>Every parameter named {@code now} is in nanoseconds of virtual time.
 */
final class Trace {
  private static final long FNV_OFFSET = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;
  private static final double NANOS_PER_SECOND = 1e9;

  private final int maxLines;
  private final Deque<Supplier<String>> lines = new ArrayDeque<>();
  private long hash = FNV_OFFSET;
  private long steps;
  private long lastStepNanos;

  /**
   * Creates an empty trace.
   *
   * @param maxLines the number of recent events to keep as text, or 0 to compute only the hash
   */
  Trace(int maxLines) {
    this.maxLines = maxLines;
  }

  boolean keepsLines() {
    return maxLines > 0;
  }

  long hash() {
    return hash;
  }

  /**
   * Returns the number of tasks that have been executed. A task is, for example, one run of an
   * actor's mailbox or one callback of a future.
   */
  long steps() {
    return steps;
  }

  /**
   * Returns the virtual time of the most recent task, formatted as an additional line for an error
   * message.
   */
  String lastStepTimeLine() {
    return String.format(
        Locale.ROOT, "%nat %.6f s of virtual time", lastStepNanos / NANOS_PER_SECOND);
  }

  List<String> lines() {
    return lines.stream().map(Supplier::get).toList();
  }

  /** Records that a node executes a task. */
  void step(long now, Node node, Runnable body) {
    steps++;
    lastStepNanos = now;
    mix(now);
    mix(node.peer().value());
    mix(node.uid());
    if (body instanceof Mailbox mailbox && mailbox.actor() != null) {
      mix(withoutCounter(mailbox.actor().self().path().name()));
    }
  }

  /**
   * Cuts off an actor name at its first hyphen if the name is known to contain a counter. These
   * counters are global to the JVM, so they would give two runs with the same seed different
   * hashes.
   */
  private static String withoutCounter(String name) {
    return name.startsWith("eventStreamUnsubscriber-")
            || name.startsWith("StreamSupervisor-")
            || name.startsWith("raft-client-")
            || name.startsWith("raft-eraser-")
            || name.startsWith("raft-editor-")
        ? name.substring(0, name.indexOf('-'))
        : name;
  }

  /** Records an event, and includes the event's text in the hash. */
  void record(long now, Object source, String event) {
    mix(now);
    mix(source.toString());
    mix(event);
    keepLine(now, source, () -> event);
  }

  /**
   * Records an event without creating its text, to save time for frequent events. The text is
   * created only if {@link #lines} returns the event.
   *
   * @param eventHash the value that is included in the hash instead of the text
   */
  void record(long now, Object source, long eventHash, Supplier<String> event) {
    mix(now);
    mix(source.toString());
    mix(eventHash);
    keepLine(now, source, event);
  }

  private void keepLine(long now, Object source, Supplier<String> event) {
    if (maxLines > 0) {
      if (lines.size() == maxLines) {
        lines.removeFirst();
      }
      lines.addLast(() ->
          String.format(
              Locale.ROOT, "%11.6f s  %-8s %s", now / NANOS_PER_SECOND, source, event.get()));
    }
  }

  void mix(long value) {
    var mixed = hash;
    for (var shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
      mixed = (mixed ^ (value >>> shift & 0xff)) * FNV_PRIME;
    }
    hash = mixed;
  }

  private void mix(String text) {
    var mixed = hash;
    for (var i = 0; i < text.length(); i++) {
      mixed = (mixed ^ text.charAt(i)) * FNV_PRIME;
    }
    hash = mixed;
  }
}

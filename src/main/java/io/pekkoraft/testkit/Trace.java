package io.pekkoraft.testkit;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.apache.pekko.dispatch.Mailbox;

/**
 * Hashes all events of a simulated run, so that two runs can be compared. Optionally keeps the last
 * events as text, for a failure message. Each {@code now} is in nanoseconds of virtual time.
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
   * @param maxLines the number of lines to keep; 0 to compute only the hash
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

  /** The number of executed tasks: runs of a mailbox and callbacks of futures. */
  long steps() {
    return steps;
  }

  /** The virtual time of the last step, as a line of an error message. */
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
   * Removes the counter from the names of a few actors, because the counter is global to the JVM
   * and would give each run another hash.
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

  /** Records an event whose text is part of the hash. */
  void record(long now, Object source, String event) {
    mix(now);
    mix(source.toString());
    mix(event);
    keepLine(now, source, () -> event);
  }

  /**
   * Records a frequent event, whose text is created only if {@link #lines} returns it.
   *
   * @param eventHash identifies the event in the hash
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
      lines.addLast(
          () ->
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

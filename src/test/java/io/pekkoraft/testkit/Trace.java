package io.pekkoraft.testkit;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.apache.pekko.dispatch.Mailbox;

/** Records the events of a run as a hash. On request, keeps the last events as text. */
final class Trace {
  private static final long FNV_OFFSET = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;
  private static final double NANOS_PER_SECOND = 1e9;

  private final int keep;
  private final Deque<String> lines = new ArrayDeque<>();
  private long hash = FNV_OFFSET;
  private long steps;
  private long last;

  /**
   * @param keep the number of lines to keep; 0 to compute only the hash
   */
  Trace(int keep) {
    this.keep = keep;
  }

  boolean isKept() {
    return keep > 0;
  }

  long hash() {
    return hash;
  }

  /** The number of executed tasks: runs of a mailbox and callbacks of futures. */
  long steps() {
    return steps;
  }

  /** The virtual time of the last step, as a line of an error message. */
  String lastMoment() {
    return String.format(Locale.ROOT, "%nat %.6f s of virtual time", last / NANOS_PER_SECOND);
  }

  List<String> lines() {
    return List.copyOf(lines);
  }

  /** Records that a node executes a task. */
  void step(long now, Node node, Runnable body) {
    steps++;
    last = now;
    mix(now);
    mix(node.peer().value());
    mix(node.uid());
    if (body instanceof Mailbox mailbox && mailbox.actor() != null) {
      mix(withoutCounter(mailbox.actor().self().path().name()));
    }
  }

  /**
   * Removes the counter from the names of a few Pekko actors, because the counter is global to the
   * JVM and would give each run another hash.
   */
  private static String withoutCounter(String name) {
    return name.startsWith("eventStreamUnsubscriber-") || name.startsWith("StreamSupervisor-")
        ? name.substring(0, name.indexOf('-'))
        : name;
  }

  /** Records an event whose text is part of the hash. */
  void record(long now, Object source, String what) {
    mix(now);
    mix(source.toString());
    mix(what);
    keep(now, source, () -> what);
  }

  /**
   * Records a frequent event, whose text is created only if it is kept.
   *
   * @param code identifies the event in the hash
   */
  void record(long now, Object source, long code, Supplier<String> what) {
    mix(now);
    mix(source.toString());
    mix(code);
    keep(now, source, what);
  }

  private void keep(long now, Object source, Supplier<String> what) {
    if (keep > 0) {
      if (lines.size() == keep) {
        lines.removeFirst();
      }
      lines.addLast(
          String.format(
              Locale.ROOT, "%11.6f s  %-8s %s", now / NANOS_PER_SECOND, source, what.get()));
    }
  }

  private void mix(long value) {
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

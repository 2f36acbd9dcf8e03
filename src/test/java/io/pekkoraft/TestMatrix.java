package io.pekkoraft;

import java.util.List;
import java.util.stream.Stream;

/**
 * The settings that a test run can vary through system properties: the number of groups in the
 * event store, and the number of event loops of the TCP transport. The properties replace only the
 * library's defaults, so a test that configures its own number of groups keeps that number.
 */
public final class TestMatrix {
  public static final String GROUPS = "pekko-raft.event-store.groups";
  public static final String EVENT_LOOPS = "pekko-raft.node.tcp.threads";

  private TestMatrix() {}

  /** The number of groups in a new store whose test names none. */
  public static int groups() {
    return Integer.getInteger(GROUPS, 1);
  }

  /** Passes the properties on to another JVM. */
  static List<String> jvmOptions() {
    return Stream.of(GROUPS, EVENT_LOOPS)
        .filter(name -> System.getProperty(name) != null)
        .map(name -> "-D" + name + "=" + System.getProperty(name))
        .toList();
  }
}

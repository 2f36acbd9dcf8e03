package io.pekkoraft;

import java.util.List;
import java.util.stream.Stream;

/**
 * The settings that a run of the tests may give as system properties. They replace the library's
 * defaults, so a test that names its own number of groups keeps it.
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

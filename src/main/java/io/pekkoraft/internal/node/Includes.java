package io.pekkoraft.internal.node;

import com.typesafe.config.Config;
import java.util.stream.Stream;

/**
 * Tells which of the library's files a configuration includes. They set only single values. A list
 * would replace Pekko's wherever the application's settings are resolved before Pekko's defaults
 * are added, so the extensions are listed in {@code reference.conf}, and ask here.
 */
final class Includes {
  private Includes() {}

  static boolean hasPersistence(Config config) {
    return config.hasPath("pekko-raft.persistence.journal.class");
  }

  static boolean hasCluster(Config config) {
    return config.hasPath("pekko.actor.mailbox.raft-first-seed");
  }

  /** Also if the application has overridden one of the two, of which the node then warns. */
  static boolean hasDowning(Config config) {
    return Stream.of("downing-provider-class", "failure-detector.implementation-class")
        .map("pekko.cluster."::concat)
        .anyMatch(key -> config.hasPath(key) && config.getString(key).startsWith("io.pekkoraft."));
  }
}

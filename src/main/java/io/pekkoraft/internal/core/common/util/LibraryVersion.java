package io.pekkoraft.internal.core.common.util;

import com.typesafe.config.ConfigFactory;
import java.util.Optional;

/** The release of this library. */
public final class LibraryVersion {
  /**
   * Empty if the classes are not in a jar. The manifest won't do: in a fat jar, it is the
   * application's.
   */
  public static final Optional<String> VERSION =
      read("/META-INF/maven/io.pekkoraft/pekko-raft_2.13/pom.properties");

  private LibraryVersion() {}

  private static Optional<String> read(String resource) {
    return Optional.of(ConfigFactory.parseResources(LibraryVersion.class, resource))
        .filter(pom -> pom.hasPath("version"))
        .map(pom -> pom.getString("version"));
  }
}

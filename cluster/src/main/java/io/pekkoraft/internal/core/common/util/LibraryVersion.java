package io.pekkoraft.internal.core.common.util;

import com.typesafe.config.ConfigFactory;
import java.util.Optional;

/** Provides the version number of this library. */
public final class LibraryVersion {
  /**
   * The version of this library, or empty if Maven's {@code pom.properties} of the library is not
   * on the class path, as when the classes are not loaded from a jar. The version is read from that
   * file, because the manifest of a fat jar describes the application instead.
   */
  public static final Optional<String> VERSION =
      read("/META-INF/maven/io.pekkoraft/pekko-raft-cluster_2.13/pom.properties");

  private LibraryVersion() {}

  private static Optional<String> read(String resource) {
    return Optional.of(ConfigFactory.parseResources(LibraryVersion.class, resource))
        .filter(pom -> pom.hasPath("version"))
        .map(pom -> pom.getString("version"));
  }
}

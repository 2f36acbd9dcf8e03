package io.pekkoraft.internal.core.common.util;

import com.typesafe.config.Config;

/**
 * The versions of Pekko and Scala that an application may bring. The build in {@code stacks} tests
 * them.
 */
public final class SupportedStack {
  private static final String PEKKO = org.apache.pekko.Version.current();

  private SupportedStack() {}

  /**
   * @throws IllegalStateException if a version is not supported, or a module of Pekko is missing
   */
  public static void require() {
    requireVersions(PEKKO, scala.util.Properties.versionNumberString());
    OptionalDependency.ACTOR_TYPED.requireFor("Raft peers");
    OptionalDependency.PERSISTENCE.requireFor("Raft peers");
    OptionalDependency.JACKSON.requireFor("Raft peers");
  }

  /**
   * @throws IllegalStateException if the settings ask for Pekko Cluster, which is missing
   */
  public static void requireActorProvider(Config config) {
    if (config.getString("pekko.actor.provider").equals("cluster")
        && SupportedStack.class.getResource("/org/apache/pekko/cluster/typed/Cluster.class")
            == null) {
      throw new IllegalStateException(
          "The settings are those of a cluster, which needs the dependency "
              + pekkoModule("cluster-typed")
              + ". For a store in one JVM, write include classpath(\"pekko-raft-persistence\")"
              + " instead of \"pekko-raft\".");
    }
  }

  static void requireVersions(String pekko, String scala) {
    if (!pekko.startsWith("1.") || pekko.matches("1\\.0\\.[0-2](\\D.*)?")) {
      throw new IllegalStateException(
          "Pekko Raft does not run on Pekko "
              + pekko
              + ", because it uses internal classes of Pekko. Use a version from 1.0.3 to 1.7.");
    }
    if (scala.startsWith("2.12.")) {
      throw new IllegalStateException(
          "Pekko Raft does not run on Scala "
              + scala
              + ", whose collections differ. Use Pekko's modules for Scala 2.13 or 3.");
    }
  }

  /** Whether the application has Pekko 1.{@code minor} or later. */
  public static boolean hasPekko1(int minor) {
    return Integer.parseInt(PEKKO.split("\\.")[1]) >= minor;
  }

  /** The Maven id of a module of Pekko, for the application's version of Scala. */
  static String pekkoArtifact(String module) {
    var isScala3 = org.apache.pekko.Done.class.getResource("Done.tasty") != null;
    return "org.apache.pekko:pekko-" + module + (isScala3 ? "_3" : "_2.13");
  }

  /** Like {@link #pekkoArtifact}, with the application's version of Pekko. */
  static String pekkoModule(String module) {
    return pekkoArtifact(module) + ":" + PEKKO;
  }
}

package io.pekkoraft.internal.core.common.util;

import com.typesafe.config.Config;

/**
 * Checks that the application uses supported versions of Pekko and Scala, and has the Pekko modules
 * that Raft peers need. The repository's {@code integration/stacks} directory contains the tests of
 * the supported versions.
 */
public final class SupportedStack {
  private static final String PEKKO = org.apache.pekko.Version.current();

  private SupportedStack() {}

  /**
   * Checks the versions of Pekko and Scala, and the presence of the Pekko modules that Raft peers
   * need.
   *
   * @throws IllegalStateException if a version is not supported, or a Pekko module is missing
   */
  public static void require() {
    requireVersions(PEKKO, scala.util.Properties.versionNumberString());
    OptionalDependency.ACTOR_TYPED.requireFor("Raft peers");
    OptionalDependency.PERSISTENCE.requireFor("Raft peers");
    OptionalDependency.JACKSON.requireFor("Raft peers");
  }

  /**
   * Checks that Pekko Cluster Typed is on the class path if the configuration sets {@code
   * pekko.actor.provider} to {@code cluster}.
   *
   * @throws IllegalStateException if the configuration has that value, but the module is missing
   */
  public static void requireActorProvider(Config config) {
    if (config.getString("pekko.actor.provider").equals("cluster")
        && SupportedStack.class.getResource("/org/apache/pekko/cluster/typed/Cluster.class")
            == null) {
      throw new IllegalStateException(
          "The configuration sets pekko.actor.provider = cluster, which needs the dependency "
              + pekkoModule("cluster-typed")
              + ". To run the journal in one JVM without a cluster, write include"
              + " classpath(\"pekko-raft-persistence\") instead of \"pekko-raft\".");
    }
  }

  /**
   * Checks that the JVM lets Pekko's remoting start. Pekko 2 uses Agrona 2, which would otherwise
   * fail with an {@code IllegalAccessError} that does not name the remedy.
   *
   * @throws IllegalStateException if remoting is configured, but a JVM option for it is missing
   */
  public static void requireJvmOptions(Config config) {
    var base = Object.class.getModule();
    var own = SupportedStack.class.getModule();
    if (!config.getString("pekko.actor.provider").equals("local")
        && !own.isNamed()
        && SupportedStack.class.getResource("/org/agrona/UnsafeApi.class") != null
        && !base.isExported("jdk.internal.misc", own)) {
      throw new IllegalStateException(
          "The remoting of Pekko "
              + PEKKO
              + " needs the JVM option --add-opens=java.base/jdk.internal.misc=ALL-UNNAMED. Add it"
              + " to the java command or, for mvn exec:java, to the file .mvn/jvm.config.");
    }
  }

  static void requireVersions(String pekko, String scala) {
    if (!pekko.matches("(1\\.[0-7]|2\\.1)\\..*") || pekko.matches("1\\.0\\.[0-2](\\D.*)?")) {
      throw new IllegalStateException(
          "Pekko Raft does not run on Pekko "
              + pekko
              + ", because Pekko Raft depends on internal classes of Pekko. Use a version from"
              + " 1.0.3 to 1.7, or 2.1.");
    }
    if (scala.startsWith("2.12.")) {
      throw new IllegalStateException(
          "Pekko Raft does not run on Scala "
              + scala
              + ", whose collections differ. Use Pekko's modules for Scala 2.13 or 3.");
    }
  }

  /**
   * Checks that Pekko Projection can run on the application's version of Pekko.
   *
   * @throws IllegalStateException if the application uses Pekko 2
   */
  public static void requireForProjections() {
    requireForProjections(PEKKO);
  }

  static void requireForProjections(String pekko) {
    if (!pekko.startsWith("1.")) {
      throw new IllegalStateException(
          "Projections, including those that update views, do not run on Pekko "
              + pekko
              + ", because they need Pekko Projection 1.x, which uses classes that Pekko 2 has"
              + " removed. Use Pekko 1.7, or read the events with the queries of RaftReadJournal.");
    }
  }

  /** Returns true if the application uses Pekko 1.{@code minor} or later. */
  public static boolean hasPekko1(int minor) {
    return !PEKKO.startsWith("1.") || Integer.parseInt(PEKKO.split("\\.")[1]) >= minor;
  }

  /**
   * Returns the Maven group id and artifact id of a Pekko module, for the application's version of
   * Scala.
   */
  static String pekkoArtifact(String module) {
    var isScala3 = org.apache.pekko.Done.class.getResource("Done.tasty") != null;
    return "org.apache.pekko:pekko-" + module + (isScala3 ? "_3" : "_2.13");
  }

  /**
   * Returns the result of {@link #pekkoArtifact}, followed by the application's version of Pekko.
   */
  static String pekkoModule(String module) {
    return pekkoArtifact(module) + ":" + PEKKO;
  }
}

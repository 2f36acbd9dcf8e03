package io.pekkoraft.internal.store.rocksdb;

/**
 * Checks that the application's class path contains a version of RocksDB that the event store can
 * use.
 *
 * <p>Pekko Raft does not pull in RocksDB as a transitive dependency, so RocksDB may be missing, or
 * another library, such as Kafka Streams, may have pulled in an older version. This class does not
 * reference any RocksDB class, so that it can be loaded even if RocksDB is missing.
 */
public final class RocksDbDependency {
  /**
   * The RocksDB version against which the tests run. It must be the same as {@code rocksdb.version}
   * in the POM.
   */
  static final String TESTED_VERSION = "11.14.0";

  private static final String LINES_TO_ADD =
      """
      Maven:
        <dependency>
          <groupId>org.rocksdb</groupId>
          <artifactId>rocksdbjni</artifactId>
          <version>VERSION</version>
        </dependency>
      sbt:    libraryDependencies += "org.rocksdb" % "rocksdbjni" % "VERSION"
      Gradle: implementation("org.rocksdb:rocksdbjni:VERSION")\
      """
          .replace("VERSION", TESTED_VERSION);

  private RocksDbDependency() {}

  /**
   * Checks that RocksDB is present and usable, without accessing the node's stored data. If the
   * native library cannot be loaded from the temporary directory, the version is not checked here.
   *
   * @throws IllegalStateException if RocksDB is missing or has an unsupported version
   * @throws StorageEngine.Failure if RocksDB's native library cannot run on this platform
   */
  public static void require() {
    try {
      Class.forName("org.rocksdb.RocksDB", false, RocksDbDependency.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(
          "The journal of Pekko Raft needs RocksDB, which is not on the class path. If you need"
              + " only state machines and locks on a Pekko Cluster, or your cluster was"
              + " bootstrapped without the journal, write include classpath(\"pekko-raft-cluster\")"
              + " instead of \"pekko-raft\". Otherwise add RocksDB to the dependencies of the"
              + " application:\n"
              + LINES_TO_ADD,
          e);
    }
    NativeLibrary.check();
  }

  /**
   * Throws an {@code IllegalStateException} unless the version is 11.8 or a later 11.x. Later major
   * versions are rejected because they remove deprecated methods. Without this check, a missing
   * method might cause a failure only long after the start, when rarely used code calls it.
   *
   * @param version the RocksDB version, such as {@code 11.8.1}
   */
  static void requireVersion(String version) {
    if (!version.matches("11\\.([89]|\\d\\d+)(\\D.*)?")) {
      throw new IllegalStateException(
          "The journal of Pekko Raft needs RocksDB 11.8 or a later 11.x, but the class path has"
              + " RocksDB "
              + version
              + ". Declare this version in the dependencies of the application:\n"
              + LINES_TO_ADD);
    }
  }
}

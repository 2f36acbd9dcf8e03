package io.pekkoraft.internal.store.rocksdb;

/**
 * Checks that the application has added a RocksDB that the event store can use. The library does
 * not bring RocksDB, and another library, such as Kafka Streams, may have brought an older version.
 * This class names no class of RocksDB, so that it also loads if RocksDB is missing.
 */
public final class RocksDbDependency {
  /** The version with which the tests run. It is the same as {@code rocksdb.version} in the POM. */
  static final String TESTED_VERSION = "11.8.1";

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
   * Checks RocksDB without touching a data directory.
   *
   * @throws IllegalStateException if RocksDB is missing or has an unsupported version
   * @throws StorageEngine.Failure if its native library can't run on this platform
   */
  public static void require() {
    try {
      Class.forName("org.rocksdb.RocksDB", false, RocksDbDependency.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(
          "The journal of Pekko Raft needs RocksDB, which is not on the class path. If you need"
              + " only state machines and locks on a Pekko Cluster, or your cluster was founded"
              + " without the journal, write include classpath(\"pekko-raft-cluster\") instead of"
              + " \"pekko-raft\". Otherwise add RocksDB to the dependencies of the application:\n"
              + LINES_TO_ADD,
          e);
    }
    NativeLibrary.check();
  }

  /**
   * Accepts 11.8 and later versions of the same major version. A major version of RocksDB removes
   * deprecated methods, which the event store might only call much later, such as in a repair.
   *
   * @param version such as {@code 11.8.1}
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

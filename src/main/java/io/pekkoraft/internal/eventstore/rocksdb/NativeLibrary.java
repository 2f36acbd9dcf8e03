package io.pekkoraft.internal.eventstore.rocksdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/**
 * Loads RocksDB's native library. By itself, RocksDB unpacks the library under a new temporary name
 * at each start, and deletes it only at an orderly exit, so each kill would leave 17 MB behind.
 */
final class NativeLibrary {
  private static boolean loaded;

  private NativeLibrary() {}

  /**
   * Unpacks the library under a fixed name, loads it and deletes it. If the process is killed in
   * between, the next start replaces the file.
   *
   * @param locked a directory that no other process uses
   */
  static synchronized void loadThrough(Path locked) throws IOException {
    try {
      unpackAndLoad(locked);
    } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
      load(); // The volume may be full, or mounted with noexec.
    }
  }

  /** Loads the library through a temporary directory, which exists only meanwhile. */
  static synchronized void load() throws IOException {
    if (loaded) {
      return;
    }
    var temporary = Files.createTempDirectory("pekko-raft-rocksdb");
    try {
      unpackAndLoad(temporary);
    } catch (RuntimeException | UnsatisfiedLinkError e) {
      throw new IOException(
          "RocksDB's native library can't be loaded ("
              + e
              + "). It needs a directory that is writable and not mounted with noexec: set"
              + " java.io.tmpdir to one",
          e);
    } finally {
      temporary.toFile().delete();
    }
  }

  /**
   * Another library of the application, such as Kafka Streams, may have brought an older RocksDB.
   */
  static void requireVersion() throws IOException {
    var version = RocksDB.rocksdbVersion();
    if (version.getMajor() < 11 || version.getMajor() == 11 && version.getMinor() < 8) {
      throw new IOException(
          "The application has RocksDB "
              + version
              + ". Declare org.rocksdb:rocksdbjni 11.8 or later");
    }
  }

  private static void unpackAndLoad(Path directory) throws IOException {
    try {
      if (!loaded) {
        NativeLibraryLoader.getInstance().loadLibrary(directory.toAbsolutePath().toString());
        RocksDB.loadLibrary();
        loaded = true;
      }
    } finally {
      try (var files = Files.newDirectoryStream(directory, "librocksdbjni*")) {
        files.forEach(file -> file.toFile().delete()); // Windows keeps a library that is in use.
      }
    }
  }
}

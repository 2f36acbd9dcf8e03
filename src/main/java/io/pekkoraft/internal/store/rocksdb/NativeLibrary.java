package io.pekkoraft.internal.store.rocksdb;

import io.pekkoraft.internal.store.rocksdb.StorageEngine.Failure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/**
 * Loads RocksDB's native library. By itself, RocksDB unpacks the library under a new temporary name
 * at each start, and deletes it only at an orderly exit, so each kill would leave 17 MB behind.
 */
public final class NativeLibrary {
  private static boolean loaded;

  private NativeLibrary() {}

  /**
   * Unpacks the library under a fixed name, loads it and deletes it. If the process is killed in
   * between, the next start replaces the file.
   *
   * @param locked a directory that no other process uses
   */
  static synchronized void loadThrough(Path locked) {
    try {
      unpackAndLoad(locked);
    } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
      if (adviceOnSystem(e).isPresent()) {
        throw explained(e); // The error of another directory could hide this one.
      }
      load(); // The volume may be full, or mounted with noexec.
    }
  }

  /** Loads the library through a temporary directory, which exists only meanwhile. */
  public static synchronized void load() {
    if (loaded) {
      return;
    }
    try {
      var temporary = Files.createTempDirectory("pekko-raft-rocksdb");
      try {
        unpackAndLoad(temporary);
      } finally {
        temporary.toFile().delete();
      }
    } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
      throw explained(e);
    }
  }

  static Failure explained(Throwable failure) {
    var advice =
        adviceOnSystem(failure)
            .orElse(
                "It needs a directory that is writable and not mounted with noexec: set"
                    + " java.io.tmpdir to one");
    return new Failure(
        "RocksDB's native library can't be loaded (" + failure + "). " + advice + ".", failure);
  }

  /** Empty unless the cause lies in the operating system, so that no other directory would help. */
  private static Optional<String> adviceOnSystem(Throwable failure) {
    var message = String.valueOf(failure.getMessage());
    if (message.contains("ld-linux") || message.contains("libc.musl")) {
      return Optional.of(
          "It was built for another C library: set the environment variable ROCKSDB_MUSL_LIBC to"
              + " true on Alpine, and to false elsewhere");
    } else if (message.contains("GLIBC") || message.contains("CXXABI")) {
      return Optional.of("It needs a newer glibc or libstdc++: use a newer base image");
    } else if (message.contains("libstdc++") || message.contains("libgcc_s")) {
      return Optional.of(
          "It needs the C++ runtime: install the package libstdc++ (Alpine: `apk add libstdc++`;"
              + " Debian and Ubuntu: `apt-get install libstdc++6`)");
    } else if (message.matches("(?s).* found inside (the )?JAR.*")) {
      return Optional.of(
          "The jar of RocksDB has no native library for this platform: declare"
              + " org.rocksdb:rocksdbjni with the classifier of this platform, or without a"
              + " classifier. If you merge jars, keep the files librocksdbjni*");
    }
    return Optional.empty();
  }

  /**
   * Checks the version and the platform of RocksDB before a data directory is open. Only the native
   * library knows its version, so this method loads it.
   */
  static void check() {
    try {
      load();
      requireVersion();
    } catch (Failure e) {
      if (adviceOnSystem(e.getCause()).isPresent()) {
        throw e;
      }
      // The temporary directory is unusable. The store loads and checks the library later, through
      // its own directory.
    }
  }

  /** Checks the version of the library that has been loaded. */
  static void requireVersion() {
    RocksDbDependency.requireVersion(RocksDB.rocksdbVersion().toString());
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

package io.pekkoraft.internal.store.rocksdb;

import io.pekkoraft.internal.store.rocksdb.StorageEngine.Failure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/**
 * Loads RocksDB's native library, and explains to the operator why loading failed if it does.
 *
 * <p>By default, RocksDB unpacks the library under a new temporary name at each start, and deletes
 * the file only when the JVM exits normally. Each killed process would therefore leave about 18 MB
 * behind. This class deletes the file immediately after loading it, if the operating system allows
 * that.
 */
public final class NativeLibrary {
  private static boolean loaded;

  private NativeLibrary() {}

  /**
   * Unless the library is already loaded, unpacks it into a directory under a fixed name, loads it,
   * and deletes the file. If the process is killed in between, the next call deletes the file. If
   * the directory is unusable, the method falls back to a temporary directory.
   *
   * @param locked a directory that no other process uses
   */
  static synchronized void loadThrough(Path locked) {
    try {
      unpackAndLoad(locked);
    } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
      if (adviceOnSystem(e).isPresent()) {
        // Do not retry in another directory, because an error there could hide the real cause.
        throw explained(e);
      }
      // Retry in a temporary directory, because this volume may be full or mounted with noexec.
      load();
    }
  }

  /**
   * Loads the library, unless it is already loaded, by unpacking it into a new temporary directory
   * that is deleted afterwards.
   */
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

  /**
   * Returns advice for the operator about a failure to load the library. The result is empty unless
   * the cause lies in the operating system or the platform, in which case unpacking the library
   * into another directory would not help.
   */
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
   * Checks that RocksDB has a supported version and can run on this platform, before a data
   * directory is opened. This method loads the native library, because only the native library
   * reports the version.
   */
  static void check() {
    try {
      load();
      requireVersion();
    } catch (Failure e) {
      if (adviceOnSystem(e.getCause()).isPresent()) {
        throw e;
      }
      // Ignore the failure, because its cause may be an unusable temporary directory. When a node
      // later opens its store, LocalFiles loads the library with loadThrough, which uses another
      // directory, and checks the version.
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
        // The result is ignored, because Windows cannot delete a library that is in use.
        files.forEach(file -> file.toFile().delete());
      }
    }
  }
}

package io.pekkoraft.internal.core.raft.wal;

import java.nio.file.Path;

/**
 * The main class of the second JVM in {@link JournalLockTest}. Tries to open the journal in the
 * directory given as its argument, and prints "opened" or the error.
 */
final class OtherProcess {
  private OtherProcess() {}

  public static void main(String[] arguments) {
    try (Wal wal = JournalFixture.open(Path.of(arguments[0]))) {
      System.out.println("opened, with " + wal.syncedBatches() + " batches");
    } catch (WalException.NotOpened e) {
      System.out.println(e.getMessage());
    }
  }
}

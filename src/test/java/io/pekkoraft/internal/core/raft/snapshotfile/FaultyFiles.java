package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.internal.core.raft.snapshotfile.FileAccess.OperatingSystemFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Accesses real files, and injects faults. Each operation that creates, opens for writing, changes,
 * syncs or closes a file is a step. A test can make a step fail, or kill the simulated process at a
 * step. This class also records which data would survive a power failure.
 */
final class FaultyFiles implements FileAccess {
  private final FileAccess real = new OperatingSystemFiles();
  private final Map<Path, Inode> entries = new HashMap<>();
  private Map<Path, Inode> syncedEntries = new HashMap<>();
  private final List<String> steps = new ArrayList<>();
  private int killAt = Integer.MAX_VALUE;
  private Set<String> failingKinds = Set.of();
  private boolean isKilled;

  /** Thrown by every step once the simulated process has been killed. */
  static final class Killed extends Error {
    private static final long serialVersionUID = 1L;
  }

  private static final class Inode {
    private byte[] synced = {};

    /** The offsets of the bytes that were written since the last attempt to sync. */
    private BitSet unsynced = new BitSet();
  }

  /** Kills the simulated process after this number of further steps. */
  void killAfter(int furtherSteps) {
    killAt = steps.size() + furtherSteps;
  }

  /** From now on, only the steps of these kinds fail, for example "write" or "sync". */
  void fail(String... kinds) {
    failingKinds = Set.of(kinds);
  }

  void stopFailing() {
    failingKinds = Set.of();
  }

  /** The kinds of all steps so far, including failed ones. */
  List<String> steps() {
    return steps;
  }

  private void step(String kind) throws IOException {
    if (isKilled || steps.size() == killAt) {
      isKilled = true;
      throw new Killed();
    }
    steps.add(kind);
    if (failingKinds.contains(kind)) {
      throw new IOException("No space left on device");
    }
  }

  /**
   * Leaves the files as they would be after a power failure.
   *
   * @param loseUnsyncedEntries whether directory entries that were not synced are lost; many file
   *     systems keep them
   */
  void losePower(Path directory, boolean loseUnsyncedEntries) throws IOException {
    var surviving = loseUnsyncedEntries ? syncedEntries : entries;
    try (var all = Files.list(directory)) {
      for (var file : all.toList()) {
        Files.delete(file);
      }
    }
    for (var entry : surviving.entrySet()) {
      Files.write(entry.getKey(), entry.getValue().synced);
    }
  }

  @Override
  public Handle create(Path file) throws IOException {
    step("create");
    var inode = new Inode();
    entries.put(file, inode);
    return new FaultyHandle(file, inode, real.create(file));
  }

  @Override
  public Handle reopen(Path file) throws IOException {
    step("reopen");
    return new FaultyHandle(file, entries.get(file), real.reopen(file));
  }

  @Override
  public Handle read(Path file) throws IOException {
    return real.read(file);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    step("rename");
    entries.put(to, entries.remove(from));
    real.rename(from, to);
  }

  @Override
  public void delete(Path file) throws IOException {
    step("delete");
    entries.remove(file);
    real.delete(file);
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    step("sync directory");
    real.syncDirectory(directory);
    syncedEntries = new HashMap<>(entries);
  }

  private final class FaultyHandle implements Handle {
    private final Path file;
    private final Inode inode;
    private final Handle handle;

    private FaultyHandle(Path file, Inode inode, Handle handle) {
      this.file = file;
      this.inode = inode;
      this.handle = handle;
    }

    @Override
    public void write(ByteBuffer bytes, long at) throws IOException {
      step("write");
      inode.unsynced.set((int) at, (int) at + bytes.remaining());
      handle.write(bytes, at);
    }

    @Override
    public void read(ByteBuffer bytes, long at) throws IOException {
      handle.read(bytes, at);
    }

    @Override
    public long size() throws IOException {
      return handle.size();
    }

    @Override
    public void truncate(long size) throws IOException {
      step("truncate");
      handle.truncate(size);
    }

    /** After a failed sync, the written bytes can be read, but later syncs do not store them. */
    @Override
    public void sync() throws IOException {
      var written = inode.unsynced;
      inode.unsynced = new BitSet();
      step("sync");
      handle.sync();
      var content = Files.readAllBytes(file);
      inode.synced = Arrays.copyOf(inode.synced, content.length);
      written.stream().forEach(at -> inode.synced[at] = content[at]);
    }

    @Override
    public void close() throws IOException {
      if (isKilled) {
        handle.close();
      } else {
        step("close");
        handle.close();
      }
    }
  }
}

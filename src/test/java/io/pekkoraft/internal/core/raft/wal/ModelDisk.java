package io.pekkoraft.internal.core.raft.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Simulates a disk with a single directory in memory, for crash tests of the write-ahead log. Only
 * synced data is guaranteed to survive: a power failure keeps an arbitrary subset of the unsynced
 * sectors and directory changes. As on Linux, a failed sync marks its sectors as clean without
 * writing all of them. Not thread-safe.
 */
final class ModelDisk {
  private static final int SECTOR_BYTES = 512;
  private static final double[] WRITTEN_SHARES = {0, 0.5, 0.95, 1};

  /** A way in which the disk breaks the guarantees that the journal relies on. */
  enum Defect {
    NONE,
    IGNORES_DATA_SYNCS,
    IGNORES_DIRECTORY_SYNCS,
    /** A power cut ruins a sector that is being written, including its earlier content. */
    SHEARS_SECTORS
  }

  /** The end of the process: no further change reaches the disk until {@link #restart}. */
  static final class Killed extends Error {}

  private final Random random;
  private final Defect defect;
  private final Path directory = new ModelFileSystem(this).directory();
  private final List<Consumer<Map<String, File>>> unsyncedChanges = new ArrayList<>();
  private Map<String, File> files = new TreeMap<>();
  private Map<String, File> syncedFiles = new TreeMap<>();
  private long callsUntilFault = Long.MAX_VALUE;
  private boolean faultKills;
  private long bytesRead;

  ModelDisk(Random random, Defect defect) {
    this.random = random;
    this.defect = defect;
  }

  Path directory() {
    return directory;
  }

  /** Makes the given changing call from now on fail, with {@link Killed} or an I/O error. */
  void scheduleFault(int call, boolean kills) {
    callsUntilFault = call;
    faultKills = kills;
  }

  boolean hasFaulted() {
    return callsUntilFault <= 0;
  }

  private void maybeFault() throws IOException {
    if (--callsUntilFault <= 0 && faultKills) {
      throw new Killed();
    } else if (callsUntilFault == 0) {
      throw new IOException("injected error");
    }
  }

  /**
   * Starts a new process, possibly after a power cut or with clean pages evicted from the cache.
   */
  void restart() {
    callsUntilFault = Long.MAX_VALUE;
    if (random.nextBoolean()) {
      unsyncedChanges.stream()
          .filter(change -> random.nextBoolean())
          .forEach(change -> change.accept(syncedFiles));
      unsyncedChanges.clear();
      files = new TreeMap<>(syncedFiles);
      files.values().forEach(File::cutPower);
    } else if (random.nextBoolean()) {
      files.values().forEach(File::evictCleanSectors);
    }
  }

  long bytesRead() {
    return bytesRead;
  }

  long usedBytes() {
    return files.values().stream().mapToLong(File::size).sum();
  }

  List<String> names() {
    return List.copyOf(files.keySet());
  }

  File file(String name) throws NoSuchFileException {
    if (!files.containsKey(name)) {
      throw new NoSuchFileException(name);
    }
    return files.get(name);
  }

  void createIfMissing(String name) throws IOException {
    if (!files.containsKey(name)) {
      var file = new File();
      change(entries -> entries.put(name, file));
    }
  }

  void delete(String name) throws IOException {
    var file = file(name);
    change(entries -> entries.values().remove(file));
  }

  void rename(String from, String to) throws IOException {
    var file = file(from);
    change(entries -> {
      entries.values().remove(file);
      entries.put(to, file);
    });
  }

  private void change(Consumer<Map<String, File>> change) throws IOException {
    maybeFault();
    change.accept(files);
    unsyncedChanges.add(change);
  }

  void syncDirectory() throws IOException {
    maybeFault();
    if (defect != Defect.IGNORES_DIRECTORY_SYNCS) {
      syncedFiles = new TreeMap<>(files);
      unsyncedChanges.clear();
    }
  }

  /** A file, with its content in the page cache and on the disk. */
  final class File {
    private final BitSet dirtySectors = new BitSet();
    private byte[] cached = {};
    private byte[] stored = {};
    private int size;
    private int syncedSize;

    int size() {
      return size;
    }

    int read(ByteBuffer target, int offset) {
      if (offset >= size) {
        return -1;
      }
      int length = Math.min(target.remaining(), size - offset);
      target.put(cached, offset, length);
      bytesRead += length;
      return length;
    }

    /** Sometimes writes only a part of the bytes. */
    int write(ByteBuffer source, int offset) throws IOException {
      maybeFault();
      int length =
          random.nextInt(8) == 0 ? 1 + random.nextInt(source.remaining()) : source.remaining();
      int endSector = (offset + length - 1) / SECTOR_BYTES + 1;
      if (cached.length < endSector * SECTOR_BYTES) {
        cached = Arrays.copyOf(cached, endSector * SECTOR_BYTES);
        stored = Arrays.copyOf(stored, cached.length);
      }
      source.get(cached, offset, length);
      dirtySectors.set(offset / SECTOR_BYTES, endSector);
      size = Math.max(size, offset + length);
      return length;
    }

    /** Takes effect on the disk at once. */
    void truncate(int newSize) {
      size = newSize;
      syncedSize = Math.min(syncedSize, size);
      Arrays.fill(cached, size, cached.length, (byte) 0);
      Arrays.fill(stored, size, stored.length, (byte) 0);
    }

    void sync(boolean withMetadata) throws IOException {
      try {
        maybeFault();
      } catch (IOException e) {
        writeBack(random.nextDouble());
        throw e;
      }
      if (withMetadata || defect != Defect.IGNORES_DATA_SYNCS) {
        writeBack(1);
        syncedSize = size;
      }
    }

    private void writeBack(double share) {
      dirtySectors.stream()
          .filter(sector -> random.nextDouble() < share)
          .forEach(sector -> copySector(sector, cached, stored));
      dirtySectors.clear();
    }

    private void cutPower() {
      int inFlight = dirtySectors.nextSetBit(0) * SECTOR_BYTES;
      writeBack(WRITTEN_SHARES[random.nextInt(WRITTEN_SHARES.length)]);
      if (defect == Defect.SHEARS_SECTORS && inFlight >= 0) {
        Arrays.fill(stored, inFlight, inFlight + SECTOR_BYTES, (byte) 0x55);
      }
      syncedSize = random.nextBoolean() ? size : random.nextInt(syncedSize, size + 1);
      truncate(syncedSize);
      evictCleanSectors();
    }

    private void evictCleanSectors() {
      for (int sector = 0; sector * SECTOR_BYTES < size; sector++) {
        if (!dirtySectors.get(sector)) {
          copySector(sector, stored, cached);
        }
      }
    }

    private static void copySector(int sector, byte[] from, byte[] to) {
      System.arraycopy(from, sector * SECTOR_BYTES, to, sector * SECTOR_BYTES, SECTOR_BYTES);
    }
  }
}

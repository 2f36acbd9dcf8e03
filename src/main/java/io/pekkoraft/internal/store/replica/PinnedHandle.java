package io.pekkoraft.internal.store.replica;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * The data of a replica after one batch, to be read in pages by the scrub. While it is open, the
 * engine keeps the values that later batches replace, and an erasure waits. Its reads fail once the
 * replica is removed, or replaced by a copy. Thread-safe.
 *
 * <p>A read handle may also <em>record</em> the batches that are stored after it. It can then be
 * read at any of them, so replicas can be compared at the same batch while no write waits.
 *
 * <p>The monitor of a handle is held during its reads. So {@link #record}, which runs under the
 * lock of the {@link Replica}, must not take it.
 */
public final class PinnedHandle implements AutoCloseable {
  /** With its last value, a page fits the smallest {@code max-frame-size}. */
  public static final int PAGE_BYTES = 256 << 10;

  /** The read handle stops recording there, and a comparison at a later batch is repeated. */
  private static final long MAX_RECORDED_BYTES = 16 << 20;

  /** Reading a key takes about as long as reading so many more bytes. */
  static final int KEY_COST = 256;

  private final ReplicaBinding source;
  private final ReplicaHandle handle;
  private final List<Mutations> recorded = Collections.synchronizedList(new ArrayList<>());

  /** Guarded by the lock of the replica. */
  private long recordedBytes;

  private volatile boolean isClosed;

  /**
   * Consecutive keys with their values.
   *
   * @param puts at least one key, even if that exceeds the limit; none after the last key
   * @param nextKey where the next page begins: the smallest key after those of this page
   */
  public record Page(Mutations puts, Bytes nextKey) {}

  /**
   * Describes a page. Equal data has equal digests.
   *
   * @param cost its bytes, and an allowance for each key
   * @param nextKey where the next page begins; empty at the end of the data
   */
  public record Digest(int checksum, int cost, Optional<Bytes> nextKey) {}

  /** Adds up the {@link Digest} of consecutive pages. Not thread-safe. */
  public static final class DigestBuilder {
    private final Checksum checksum = new Checksum();
    private int size;
    private int keys;

    public void add(Page page) {
      var bytes = page.puts().bytes();
      checksum.add(bytes.array(), bytes.offset(), bytes.size());
      size += bytes.size();
      keys += page.puts().count();
    }

    /** Of all pages, in bytes. */
    public int size() {
      return size;
    }

    public Digest build(Optional<Bytes> nextKey) {
      return new Digest(checksum.value(), size + keys * KEY_COST, nextKey);
    }
  }

  PinnedHandle(ReplicaBinding source, ReplicaHandle handle) {
    this.source = source;
    this.handle = handle;
  }

  /** See {@link Replica#databaseNumber}. */
  public long databaseNumber() {
    return handle.databaseNumber();
  }

  boolean isClosed() {
    return isClosed;
  }

  public GroupId group() {
    return handle.stored().group();
  }

  /** See {@link StoredReplica#isCopy}. */
  public boolean isCopy() {
    return handle.stored().isCopy();
  }

  /** The last batch at the time of pinning. */
  public long lastBatch() {
    return handle.lastBatch();
  }

  /** The value of a key at the time of pinning. Blocks. */
  public Optional<byte[]> get(byte[] key) {
    return handle.get(key);
  }

  /** The greatest key below {@code key} at the time of pinning; empty if there is none. Blocks. */
  public Bytes lastKeyBefore(byte[] key) {
    var found = new ArrayList<Bytes>();
    handle.scanBackward(new byte[0], key, (last, value) -> !found.add(Bytes.wrap(last)));
    return found.isEmpty() ? Bytes.EMPTY : found.get(0);
  }

  /** Ignores the batches of other replicas and other runs, and all after a gap. */
  void record(BatchQueue.Queued batch) {
    if (batch.source() == source
        && batch.fence().lastBatch() == lastBatch() + recorded.size() + 1
        && recordedBytes < MAX_RECORDED_BYTES) {
      recorded.add(batch.mutations());
      recordedBytes += batch.mutations().size();
    }
  }

  /** See {@link ReplicaStore#whenStored}. */
  public CompletableFuture<Long> whenStored(long batch) {
    return source.replica().whenStored(batch);
  }

  /**
   * Reads from a key on until the page has {@code maxBytes}, without displacing cached data.
   * Blocks.
   *
   * @throws StoreException if the disk fails
   */
  public Page page(Bytes from, int maxBytes) {
    return read(lastBatch(), from, maxBytes).build();
  }

  /**
   * Like {@link #page}, but describes the page, as it was after {@code batch}. It holds only {@link
   * #PAGE_BYTES} in memory at a time.
   *
   * @throws StoreException if that batch was not recorded, or the disk fails
   */
  public Digest digest(long batch, Bytes from, int maxBytes) {
    var digest = new DigestBuilder();
    var next = Optional.of(from);
    while (next.isPresent() && digest.size() < maxBytes) {
      var read = read(batch, next.get(), Math.min(maxBytes - digest.size(), PAGE_BYTES));
      var page = read.build();
      digest.add(page);
      next = read.isFull() ? Optional.of(page.nextKey()) : Optional.empty();
    }
    return digest.build(next);
  }

  /**
   * Merges the recorded changes into the keys of the read handle. Only the merged keys count
   * towards the limit, so replicas that were pinned at different batches end their pages at the
   * same key.
   */
  private synchronized PageBuilder read(long batch, Bytes from, int maxBytes) {
    if (isClosed) {
      throw new StoreException("The read handle of " + source.replica().name() + " is closed.");
    }
    var first = from.toArray();
    var changes = changesThrough(batch).tailMap(first, true);
    var page = new PageBuilder(first, maxBytes);
    handle.scan(
        first,
        Optional.empty(),
        (key, value) -> {
          if (changes.floorKey(key) == null) {
            page.add(key, value);
          } else {
            changes.putIfAbsent(key, Optional.of(value)); // A recorded change is newer.
            page.takeAll(changes.headMap(key, true));
          }
          return !page.isFull();
        });
    page.takeAll(changes);
    return page;
  }

  /** A deleted key has an empty value. */
  private NavigableMap<byte[], Optional<byte[]>> changesThrough(long batch) {
    if (batch < lastBatch() || batch > lastBatch() + recorded.size()) {
      throw new StoreException(source.replica().name() + " has not recorded batch " + batch + ".");
    }
    var changes = new TreeMap<byte[], Optional<byte[]>>(Arrays::compareUnsigned);
    for (var i = 0; i < batch - lastBatch(); i++) {
      recorded
          .get(i)
          .forEach(
              (key, value) -> changes.put(key, Optional.of(value)),
              key -> changes.put(key, Optional.empty()));
    }
    return changes;
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    handle.close();
    recorded.clear();
  }

  static final class PageBuilder {
    private final Mutations.Builder puts;
    private final int maxBytes;
    private byte[] lastKey;

    PageBuilder(byte[] from, int maxBytes) {
      // The last value exceeds the limit.
      this.puts = Mutations.builder(Math.min(maxBytes, PAGE_BYTES) / 16 * 17);
      this.lastKey = from;
      this.maxBytes = maxBytes;
    }

    boolean isFull() {
      return puts.size() >= maxBytes;
    }

    void takeAll(NavigableMap<byte[], Optional<byte[]>> entries) {
      for (var entry = entries.pollFirstEntry(); entry != null; entry = entries.pollFirstEntry()) {
        if (entry.getValue().isPresent()) {
          add(entry.getKey(), entry.getValue().get());
        }
      }
    }

    void add(byte[] key, byte[] value) {
      if (!isFull()) {
        puts.put(key, value);
        lastKey = key;
      }
    }

    Page build() {
      return new Page(puts.build(), Bytes.wrap(Arrays.copyOf(lastKey, lastKey.length + 1)));
    }
  }
}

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
 * A long-lived read handle on the data of a replica as of one batch (a numbered, atomic set of puts
 * and deletes). The scrub (the background check for corrupt data) reads it page by page to compare
 * the replicas of a group.
 *
 * <p>While the handle is open, the storage engine keeps the values that later batches overwrite or
 * delete, so the erasure, which removes the bytes of deleted data from the files, has to wait.
 * Reads fail once the replica has been removed or replaced by a copy from another node.
 *
 * <p>A handle can also <em>record</em> the batches that are stored after it was opened. It can then
 * be read as of any recorded batch, so replicas can be compared at the same batch without pausing
 * writes. For example, if two replicas were pinned at batches 100 and 103, the first replica merges
 * its recorded batches 101 to 103 into what it reads.
 *
 * <p>This class is thread-safe. The handle's monitor is held while a page is read, so {@link
 * #record}, which runs under the lock of the {@link Replica}, must not acquire the monitor.
 */
public final class PinnedHandle implements AutoCloseable {
  /**
   * The size limit, in bytes, of a page of keys and values that is read into memory at once. The
   * last value of a page may exceed the limit.
   */
  public static final int PAGE_BYTES = 256 << 10;

  /**
   * The total size of the recorded batches at which a handle stops recording. The handle cannot be
   * read as of a batch that is stored after recording has stopped, so a comparison that needs such
   * a batch may have to be repeated.
   */
  private static final long MAX_RECORDED_BYTES = 16 << 20;

  /**
   * The cost of reading one key, expressed as the number of additional bytes that could be read in
   * about the same time.
   */
  static final int KEY_COST = 256;

  private final ReplicaBinding source;
  private final ReplicaHandle handle;
  private final List<Mutations> recorded = Collections.synchronizedList(new ArrayList<>());

  /** The total size of the recorded batches, in bytes. Guarded by the lock of the replica. */
  private long recordedBytes;

  private volatile boolean isClosed;

  /**
   * A page of consecutive keys with their values.
   *
   * @param puts the keys and values. A page has at least one key, even if that key exceeds the size
   *     limit, and is empty only if there are no more keys
   * @param nextKey the key at which the next page starts, which is the smallest possible key after
   *     the keys of this page
   */
  public record Page(Mutations puts, Bytes nextKey) {}

  /**
   * A summary of a range of keys and values, which replicas exchange in order to compare their
   * data. Equal data has equal digests.
   *
   * @param cost the effort of reading the range: its size in bytes, plus {@link #KEY_COST} for each
   *     key
   * @param nextKey the key at which the next range starts, or empty at the end of the data
   */
  public record Digest(int checksum, int cost, Optional<Bytes> nextKey) {}

  /** Computes one {@link Digest} over consecutive pages. This class is not thread-safe. */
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

    /** Returns the total size of the pages added so far, in bytes. */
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

  /**
   * Returns the number that identifies the storage engine database that this handle reads. A
   * replica's number changes when its database is replaced, for example by a copy from another
   * node.
   */
  public long databaseNumber() {
    return handle.databaseNumber();
  }

  boolean isClosed() {
    return isClosed;
  }

  public GroupId group() {
    return handle.stored().group();
  }

  /**
   * Returns true if the data was copied from another replica and, at the time when this handle was
   * opened, the scrub had not yet confirmed that the data is correct. See {@link
   * StoredReplica#isCopy}.
   */
  public boolean isCopy() {
    return handle.stored().isCopy();
  }

  /** Returns the number of the last batch that had been stored when this handle was opened. */
  public long lastBatch() {
    return handle.lastBatch();
  }

  /** Returns the value that a key had when this handle was opened. This method blocks. */
  public Optional<byte[]> get(byte[] key) {
    return handle.get(key);
  }

  /**
   * Returns the greatest key below {@code key} that existed when this handle was opened, or {@link
   * Bytes#EMPTY} if there was no such key. This method blocks.
   */
  public Bytes lastKeyBefore(byte[] key) {
    var found = new ArrayList<Bytes>();
    handle.scanBackward(new byte[0], key, (last, value) -> !found.add(Bytes.wrap(last)));
    return found.isEmpty() ? Bytes.EMPTY : found.get(0);
  }

  /**
   * Records a batch that the replica is storing. The batch is ignored in three cases: the Raft peer
   * has restarted since this handle was opened, so that the batch comes from another {@link
   * ReplicaBinding} (the connection of a running peer to its replica); the batch does not directly
   * follow the last batch that this handle includes or has recorded; or {@link #MAX_RECORDED_BYTES}
   * has been reached.
   */
  void record(BatchQueue.Queued batch) {
    if (batch.source() == source
        && batch.fence().lastBatch() == lastBatch() + recorded.size() + 1
        && recordedBytes < MAX_RECORDED_BYTES) {
      recorded.add(batch.mutations());
      recordedBytes += batch.mutations().size();
    }
  }

  /**
   * Returns a future that completes once the replica has stored {@code batch}. See {@link
   * ReplicaStore#whenStored}.
   */
  public CompletableFuture<Long> whenStored(long batch) {
    return source.replica().whenStored(batch);
  }

  /**
   * Reads consecutive keys and values, starting at {@code from}, until the page has reached {@code
   * maxBytes} or there are no more keys. The read does not evict other data from the cache. This
   * method blocks.
   *
   * @throws StoreException if the disk fails
   */
  public Page page(Bytes from, int maxBytes) {
    return read(lastBatch(), from, maxBytes).build();
  }

  /**
   * Returns the digest of up to about {@code maxBytes} of keys and values, starting at {@code
   * from}, as they were after {@code batch}. Apart from the recorded changes, the method holds only
   * about {@link #PAGE_BYTES} of this data in memory at a time.
   *
   * @throws StoreException if {@code batch} is neither the handle's last batch nor a recorded
   *     batch, or if the disk fails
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
   * Reads a page as of {@code batch} by merging the recorded changes into the pinned data. Only the
   * merged keys and values count toward the size limit, so replicas that were pinned at different
   * batches end their pages at the same key.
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
            // A recorded change to this key is newer than the pinned value, so it takes precedence.
            changes.putIfAbsent(key, Optional.of(value));
            page.takeAll(changes.headMap(key, true));
          }
          return !page.isFull();
        });
    page.takeAll(changes);
    return page;
  }

  /**
   * Returns the combined changes of the recorded batches up to and including {@code batch}, sorted
   * by key. A deleted key maps to an empty {@code Optional}.
   */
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
      // Reserve some extra capacity, because the last value of a page may exceed the limit.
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

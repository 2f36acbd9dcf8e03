package io.pekkoraft.internal.core.raft.persistence;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Limits the total memory that the peers of an actor system use for their Raft logs and for writes
 * that are waiting for the disk ({@code pekko-raft.memory-budget}). Each peer reports its usage
 * through an {@link Account}.
 *
 * <p>When more than half of the budget is in use, peers are asked to take snapshots, so that they
 * can discard log entries. Memory that the peers could not free raises this threshold.
 *
 * <p>A peer whose snapshots fail cannot discard anything. If such a peer could fill the whole
 * budget, it would also block the other groups on its node, such as those of the replicated journal
 * and the distributed locks. Each peer may therefore fill only a part of the memory that the other
 * peers leave {@linkplain Account#available available}, and only its own group rejects commands
 * when it reaches that limit. For a leader, that part is normally three quarters, and one half if
 * its snapshots fail. For example, with an otherwise unused budget of 128 MiB, a leader whose
 * snapshots fail rejects commands once it holds 64 MiB, and a second such leader once it holds 32
 * MiB. Network switches share their buffers in the same way (Choudhury and Hahne, "Dynamic Queue
 * Length Thresholds for Shared-Memory Packet Switches", 1998).
 *
 * <p>This class is thread-safe.
 */
public final class MemoryBudget implements Extension {
  private static final String KEY = "pekko-raft.memory-budget";

  /**
   * With the setting {@code auto}, the budget is the maximum heap size divided by this number. The
   * rest of the heap is left free because a log entry may be in memory several times, and the
   * application needs memory as well.
   */
  private static final int AUTO_HEAP_DIVISOR = 4;

  /**
   * The smallest change in a peer's usage that is recorded in the total. Smaller changes are
   * ignored, so that most updates do not acquire the lock.
   */
  private static final long MIN_CHANGE_BYTES = 64 * 1024;

  private static final ExtensionKey<MemoryBudget> ID =
      new ExtensionKey<>(
          system -> of(system.settings().config(), Runtime.getRuntime().maxMemory()));

  /**
   * The size limits of the caches and queues of the event store (the library's replicated storage
   * for Pekko Persistence), as fractions of the budget. For example, a share with the divisor 8 is
   * an eighth of the budget.
   *
   * <p>The shares are not subtracted from the budget, and do not count in {@link #used}. The same
   * memory is thus deliberately assigned both to the Raft logs and to the caches and queues, which
   * need it at different times. The event store's peers remove applied log entries from the heap,
   * and keep them only on disk. These entries still count in {@link #used}, because a restarted
   * peer loads them again. They occupy the heap mainly while the node starts, when the caches and
   * queues are still empty.
   */
  public enum Share {
    /**
     * The share for events that were prefetched together with an entity's snapshot, and are kept
     * until the entity replays them.
     */
    RECOVERIES(16),

    /**
     * The share for the results that queries of the event store have read ahead of their consumers.
     */
    QUERIES(8),
    /**
     * The share for requests, except large writes, that are queued in the writers. A writer is the
     * actor that validates and batches the requests of one group of the event store.
     */
    REQUESTS(8),

    /**
     * The share for the head records that the event store's writers have cached. A head record
     * holds the current sequence number of one entity.
     */
    HEADS(16),

    /** The share for large writes that are queued in the event store's writers. */
    LARGE_WRITES(16),

    /**
     * The share for large requests that this node is receiving from other nodes, and for its large
     * replies to other nodes.
     */
    TRANSFERS(8);

    private final int divisor;

    Share(int divisor) {
      this.divisor = divisor;
    }
  }

  private final long max;
  private final long heapBytes;

  /** The total size of the snapshots of the states that are in the heap. */
  private volatile long stateBytes;

  private final List<Account> accounts = new ArrayList<>();

  /** The size of {@link #accounts}, kept separately so that it can be read without the lock. */
  private volatile int peers;

  private volatile long used;

  /**
   * The total number of bytes that the peers could not free when they were last asked to free
   * memory.
   */
  private long unfreeable;

  /**
   * Creates a budget of the given size.
   *
   * @param max the budget in bytes, at least 64 KiB
   * @throws IllegalArgumentException if {@code max} is less than 64 KiB
   */
  public MemoryBudget(long max) {
    this(max, Long.MAX_VALUE);
  }

  /** Creates a budget that also compares the peers' states with the size of the heap. */
  public MemoryBudget(long max, long heapBytes) {
    this.heapBytes = heapBytes;
    if (max < MIN_CHANGE_BYTES) {
      throw new IllegalArgumentException(
          KEY + " = " + max + ": it must be auto or at least " + MIN_CHANGE_BYTES + " bytes.");
    }
    this.max = max;
  }

  /** Returns the budget that all peers of the actor system share. */
  public static MemoryBudget get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  static MemoryBudget of(Config config, long heapBytes) {
    return new MemoryBudget(
        isAuto(config) ? heapBytes / AUTO_HEAP_DIVISOR : config.getBytes(KEY), heapBytes);
  }

  public static boolean isAuto(Config config) {
    return config.getString(KEY).equals("auto");
  }

  /** Creates a budget without a limit. */
  public static MemoryBudget unlimited() {
    return new MemoryBudget(Long.MAX_VALUE);
  }

  /** Returns the size of the budget in bytes. */
  public long max() {
    return max;
  }

  public long heapBytes() {
    return heapBytes;
  }

  public long stateBytes() {
    return stateBytes;
  }

  public long bytesFor(Share share) {
    return max / share.divisor;
  }

  /** Returns the budget divided by the number of peers, in bytes. */
  public long sharePerPeer() {
    return max / Math.max(1, peers);
  }

  /** Returns the used part of the budget, in bytes. */
  public long used() {
    return used;
  }

  /**
   * Opens an account, through which a peer reports the memory that it holds.
   *
   * @param requestSnapshot a callback that prompts the peer to check {@link
   *     Account#isAskedToFreeMemory}, and to take a snapshot if the result is true. The callback
   *     may run on any thread and must not block
   */
  public synchronized Account open(Runnable requestSnapshot) {
    var account = new Account(requestSnapshot);
    accounts.add(account);
    peers = accounts.size();
    return account;
  }

  /**
   * Asks peers to free memory, in the order that {@link #nextAccountToAsk} chooses, until the usage
   * is expected to fall to the target or no further peer can be asked.
   *
   * @param targetBytes the number of bytes that may remain in use afterward
   */
  private synchronized void askToFreeMemory(long targetBytes) {
    var expectedBytes = used;
    for (var account : accounts) {
      expectedBytes -= account.asked ? account.bytes - account.unfreeable : 0;
    }
    while (expectedBytes > targetBytes) {
      var next = nextAccountToAsk();
      if (next == null) {
        return;
      }
      next.asked = true;

      next.askedThisRound = true;
      expectedBytes -= next.bytes - next.unfreeable;
      next.requestSnapshot.run();
    }
  }

  /**
   * Returns the largest eligible account whose peer has not been asked to free memory in the
   * current round. In one round, each eligible peer is asked at most once. If all eligible peers
   * have been asked, this method returns null and starts a new round.
   *
   * <p>An account is not eligible if its peer is still freeing memory. It is also not eligible if
   * it holds less than half as many bytes as the average account, because a snapshot would then
   * free very little. Memory that cannot be freed does not count toward the average, so that one
   * large account does not exclude all small accounts.
   */
  private Account nextAccountToAsk() {
    var minBytes = (used - unfreeable) / accounts.size() / 2;
    var eligibleAccounts =
        accounts.stream().filter(account -> !account.asked && account.bytes >= minBytes).toList();
    var next =
        eligibleAccounts.stream()
            .filter(account -> !account.askedThisRound)
            .max(Comparator.comparingLong(account -> account.bytes));
    if (next.isEmpty()) {
      eligibleAccounts.forEach(account -> account.askedThisRound = false);
    }
    return next.orElse(null);
  }

  /**
   * Sets the size of an account. If the account grows and too much of the budget is used, asks
   * peers to free memory.
   */
  private synchronized void resize(Account account, long bytes) {
    var grows = bytes > account.bytes;
    used += bytes - account.bytes;
    account.bytes = bytes;
    if (bytes < account.unfreeable) {
      setUnfreeable(account, bytes);
    }
    // The target is the memory that cannot be freed plus half of the rest of the budget. A fixed
    // target of half the budget could be out of reach because of the memory that cannot be freed,
    // and each write would then trigger a snapshot.
    var targetBytes = max / 2 + unfreeable / 2;
    if (grows && used > targetBytes) {
      askToFreeMemory(targetBytes);
    }
  }

  private void setUnfreeable(Account account, long bytes) {
    unfreeable += bytes - account.unfreeable;
    account.unfreeable = bytes;
  }

  /**
   * Tracks the memory that one peer holds. An account must be used by only one thread at a time.
   */
  public final class Account {
    private final Runnable requestSnapshot;

    /**
     * The number of bytes that this account contributes to {@link #used}. The value lags behind
     * {@link #exactBytes}, because small changes are not recorded.
     */
    private long bytes;

    private long exactBytes;
    private long ownStateBytes;
    private volatile boolean asked;

    /**
     * True if the peer has been asked to free memory in the current round. A round is complete when
     * all eligible peers have been asked.
     */
    private boolean askedThisRound;

    /**
     * The part of {@link #bytes} that the peer could not free when it was last asked to free
     * memory.
     */
    private long unfreeable;

    private Account(Runnable requestSnapshot) {
      this.requestSnapshot = requestSnapshot;
    }

    /** Updates the number of bytes that the peer holds. */
    public void setUsedBytes(long usedBytes) {
      exactBytes = usedBytes;
      if (Math.abs(usedBytes - bytes) >= MIN_CHANGE_BYTES) {
        resize(this, usedBytes);
      }
    }

    /** Updates the size of the peer's state, which does not count toward the budget. */
    public void setStateBytes(long snapshotBytes) {
      synchronized (MemoryBudget.this) {
        stateBytes += snapshotBytes - ownStateBytes;
        ownStateBytes = snapshotBytes;
      }
    }

    /**
     * Returns true if all states, and the three copies of this peer's state that a snapshot needs,
     * exceed a quarter of the heap. A single state is thus large at a sixteenth of the heap. The
     * margin is wide because the state can grow by an eighth of the heap between two snapshots. A
     * peer with less than a hundredth of all states is not to blame.
     */
    public boolean isStateLarge() {
      return stateBytes + 3 * ownStateBytes > heapBytes / 4 && ownStateBytes > stateBytes / 100;
    }

    /** Returns the number of bytes that the peer last reported. */
    public long usedBytes() {
      return exactBytes;
    }

    /**
     * Returns the number of bytes of the budget that the other peers do not hold. The result is at
     * least half of an equal share of the budget, so that a small group keeps working even if the
     * other peers exceed the budget, as they may after a restart with a smaller heap.
     */
    public long available() {
      return Math.max(max - (used - bytes), Math.max(sharePerPeer() / 2, MIN_CHANGE_BYTES));
    }

    /**
     * Returns true if the peer has been asked to free memory and has not {@linkplain
     * #finishedFreeing finished} yet.
     */
    public boolean isAskedToFreeMemory() {
      return asked;
    }

    /** Records that the peer has freed as much memory as it could. */
    public void finishedFreeing() {
      if (asked) {
        synchronized (MemoryBudget.this) {
          asked = false;

          setUnfreeable(this, bytes);
        }
      }
    }

    /** Closes the account when the peer stops. */
    public void close() {
      synchronized (MemoryBudget.this) {
        // Hold the lock here, because another thread may be asking this peer to free memory.
        finishedFreeing();
        setStateBytes(0);
        if (accounts.remove(this)) {
          peers = accounts.size();
          resize(this, 0);
        }
      }
    }
  }
}

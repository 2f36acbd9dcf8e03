package io.pekkoraft.internal.core.raft.persistence;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Limits the bytes that all peers of an actor system together hold in their logs and in writes that
 * wait for the disk ({@code pekko-raft.memory-budget}).
 *
 * <p>When more than half of the budget is used, peers are asked to take snapshots, so that they can
 * discard entries.
 *
 * <p>A peer whose snapshots fail cannot discard anything. If it could fill the whole budget, it
 * would stop the journal and the locks of its node as well. So each peer may fill only a part of
 * the memory that the other peers leave {@linkplain Account#available available} to it, and only
 * its own group rejects commands when it reaches that limit. For example, a leader whose snapshots
 * fail stops at 64 MiB of a budget of 128 MiB, and a second such leader at 32 MiB. Network switches
 * share their buffers in the same way (Choudhury and Hahne, "Dynamic Queue Length Thresholds for
 * Shared-Memory Packet Switches", 1998).
 *
 * <p>Thread-safe.
 */
public final class MemoryBudget implements Extension {
  private static final String KEY = "pekko-raft.memory-budget";

  /**
   * With {@code auto}, the budget is the heap size divided by this number. An entry may be in
   * memory several times, and the application needs memory as well.
   */
  private static final int AUTO_HEAP_DIVISOR = 4;

  /**
   * The smallest change of a peer's usage that is recorded. Smaller changes are ignored, so that
   * most updates take no lock.
   */
  private static final long MIN_CHANGE_BYTES = 64 * 1024;

  private static final ExtensionKey<MemoryBudget> ID =
      new ExtensionKey<>(
          system -> of(system.settings().config(), Runtime.getRuntime().maxMemory()));

  /**
   * What the event store takes of the budget. Its logs need little heap, since they unload applied
   * entries. These still count in {@link #used}, because a restart loads them, before the shares
   * fill.
   */
  public enum Share {
    /** The events that were read together with a snapshot, until their replay. */
    RECOVERIES(16),

    /** The pages that queries have read ahead. */
    QUERIES(8),
    /** The requests that wait in the writers, except large writes. */
    REQUESTS(8),

    /** The heads that the writers have cached. */
    HEADS(16),

    /** The large writes that wait in the writers. */
    LARGE_WRITES(16),

    /** Large values on their way from or to other nodes. */
    TRANSFERS(8);

    private final int divisor;

    Share(int divisor) {
      this.divisor = divisor;
    }
  }

  private final long max;
  private final List<Account> accounts = new ArrayList<>();

  /** The size of {@link #accounts}, for readers that take no lock. */
  private volatile int peers;

  private volatile long used;

  /** The sum of the bytes that the peers could not free when they were last asked to. */
  private long unfreeable;

  /**
   * @param max the budget in bytes, at least 64 KiB
   * @throws IllegalArgumentException if {@code max} is smaller
   */
  public MemoryBudget(long max) {
    if (max < MIN_CHANGE_BYTES) {
      throw new IllegalArgumentException(
          KEY + " = " + max + ": it must be auto or at least " + MIN_CHANGE_BYTES + " bytes.");
    }
    this.max = max;
  }

  /** The budget of an actor system. */
  public static MemoryBudget get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  static MemoryBudget of(Config config, long heapBytes) {
    return new MemoryBudget(isAuto(config) ? heapBytes / AUTO_HEAP_DIVISOR : config.getBytes(KEY));
  }

  public static boolean isAuto(Config config) {
    return config.getString(KEY).equals("auto");
  }

  /** A budget without a limit. */
  public static MemoryBudget unlimited() {
    return new MemoryBudget(Long.MAX_VALUE);
  }

  /** The budget in bytes. */
  public long max() {
    return max;
  }

  public long bytesFor(Share share) {
    return max / share.divisor;
  }

  /** The budget divided by the number of peers, in bytes. */
  public long sharePerPeer() {
    return max / Math.max(1, peers);
  }

  /** The used part of the budget in bytes. */
  public long used() {
    return used;
  }

  /**
   * Opens an account, with which a peer reports the memory that it holds.
   *
   * @param requestSnapshot asks the peer to take a snapshot if {@link Account#isAskedToFreeMemory}
   *     is true. It is called on any thread and must not block
   */
  public synchronized Account open(Runnable requestSnapshot) {
    var account = new Account(requestSnapshot);
    accounts.add(account);
    peers = accounts.size();
    return account;
  }

  /**
   * Asks peers to free memory, beginning with the peer that holds the most.
   *
   * @param targetBytes the number of bytes that may remain in use afterwards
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
   * The largest account whose peer was not asked in the current round. If all eligible peers were
   * asked, returns null and starts a new round. Accounts with less than half of the average size
   * are not eligible, because their snapshots would free very little. Memory that cannot be freed
   * does not count in the average, so that one large account does not exclude all small ones.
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
    // The target is the memory that cannot be freed plus half of the rest of the budget. With a
    // lower target, each write would trigger a snapshot.
    var targetBytes = max / 2 + unfreeable / 2;
    if (grows && used > targetBytes) {
      askToFreeMemory(targetBytes);
    }
  }

  private void setUnfreeable(Account account, long bytes) {
    unfreeable += bytes - account.unfreeable;
    account.unfreeable = bytes;
  }

  /** The memory that one peer holds. Used by one thread at a time. */
  public final class Account {
    private final Runnable requestSnapshot;

    /**
     * The part of {@link #used} that this account contributes. It lags behind {@link #exactBytes}.
     */
    private long bytes;

    private long exactBytes;
    private volatile boolean asked;

    /**
     * Whether the peer was asked to free memory in the current round. A round ends when all
     * eligible peers have been asked.
     */
    private boolean askedThisRound;

    /** The size in bytes that remained when the peer had freed as much as it could. */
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

    /** The number of bytes that the peer holds. */
    public long usedBytes() {
      return exactBytes;
    }

    /**
     * The bytes of the budget that the other peers do not hold. The result is at least half of an
     * equal share, so that a small group keeps working even if the others exceed the budget, as
     * they may after a restart with a smaller heap.
     */
    public long available() {
      return Math.max(max - (used - bytes), Math.max(sharePerPeer() / 2, MIN_CHANGE_BYTES));
    }

    /**
     * Whether the peer was asked to free memory and has not {@linkplain #finishedFreeing finished}
     * yet.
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
        finishedFreeing(); // Under the lock, because another thread may be asking this peer.
        if (accounts.remove(this)) {
          peers = accounts.size();
          resize(this, 0);
        }
      }
    }
  }
}

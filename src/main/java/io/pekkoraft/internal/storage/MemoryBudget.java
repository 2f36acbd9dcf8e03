package io.pekkoraft.internal.storage;

import com.typesafe.config.Config;
import io.pekkoraft.RaftException;
import io.pekkoraft.internal.util.ExtensionKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Limits the bytes that all peers of an actor system together hold in their logs and in writes that
 * wait for the disk ({@code pekko-raft.memory-budget}).
 *
 * <p>Before the budget is used up, peers are asked to take snapshots, so that they can discard
 * entries. When it is used up, leaders refuse commands. Followers may still accept entries, because
 * a group that cannot commit cannot discard entries either.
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

  /** An account ignores smaller changes, so that most updates take no lock. */
  private static final long MIN_CHANGE_BYTES = 64 * 1024;

  private static final ExtensionKey<MemoryBudget> ID =
      new ExtensionKey<>(
          system -> of(system.settings().config(), Runtime.getRuntime().maxMemory()));

  private final long max;
  private final List<Account> accounts = new ArrayList<>();

  /** The number of peers that were asked to free memory and have not done so yet. */
  private volatile int askedPeers;

  private volatile long used;

  /** The total size in bytes that the peers could not free. */
  private long unfreeable;

  /**
   * @param max the budget in bytes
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

  static MemoryBudget of(Config config, long heap) {
    return new MemoryBudget(
        config.getString(KEY).equals("auto") ? heap / AUTO_HEAP_DIVISOR : config.getBytes(KEY));
  }

  /** A budget without a limit. */
  public static MemoryBudget unlimited() {
    return new MemoryBudget(Long.MAX_VALUE);
  }

  /** The budget in bytes. */
  public long max() {
    return max;
  }

  /** The used part of the budget in bytes. */
  public long used() {
    return used;
  }

  /** Whether leaders must refuse commands. */
  public boolean isFull() {
    return used >= max;
  }

  /**
   * Whether three quarters of the budget are used. A follower that cannot apply an entry then
   * accepts no more entries. The rest of the budget is reserved for other peers: if this peer used
   * all of it, the leaders of all groups would refuse commands.
   */
  public boolean isScarce() {
    return used >= max / 4 * 3;
  }

  /**
   * Whether the budget is exceeded by half. Followers that are taking a snapshot, or whose last
   * snapshot failed, then accept no more entries.
   */
  public boolean isOverdrawn() {
    return used - max >= max / 2;
  }

  /**
   * Opens the account of a peer.
   *
   * @param makeRoom asks the peer to take a snapshot if {@link Account#isAsked} is true. It is
   *     called on any thread and must not block
   */
  public synchronized Account open(Runnable makeRoom) {
    var account = new Account(makeRoom);
    accounts.add(account);
    return account;
  }

  /**
   * Checks that a command can be accepted. If not, peers are asked to free memory.
   *
   * @throws RaftException.Overloaded if the whole budget is used
   */
  public void requireRoom() {
    if (isFull()) {
      if (askedPeers == 0) {
        askForRoom(max / 2);
      }
      throw new RaftException.Overloaded(
          "The memory budget is used up: logs and writes that wait for the disk take "
              + used
              + " of "
              + max
              + " bytes ("
              + KEY
              + "). Peers take snapshots to free memory. Send the command again later.");
    }
  }

  /**
   * Asks peers to free memory, the largest first.
   *
   * @param goal the number of bytes that may remain in use afterwards
   */
  private synchronized void askForRoom(long goal) {
    var expected = used;
    for (var account : accounts) {
      expected -= account.asked ? account.bytes - account.unfreeable : 0;
    }
    while (expected > goal) {
      var next = largest();
      if (next == null) {
        return;
      }
      next.asked = true;
      askedPeers++;
      next.askedThisTurn = true;
      expected -= next.bytes - next.unfreeable;
      next.makeRoom.run();
    }
  }

  /**
   * The largest account that was not asked in the current turn. If all were asked, returns null and
   * starts a new turn. Accounts below half of the average are skipped, because their snapshots
   * would free very little. Memory that cannot be freed does not count in the average, so that one
   * large account does not exclude all small ones.
   */
  private Account largest() {
    var minBytes = (used - unfreeable) / accounts.size() / 2;
    var eligible =
        accounts.stream().filter(account -> !account.asked && account.bytes >= minBytes).toList();
    var next =
        eligible.stream()
            .filter(account -> !account.askedThisTurn)
            .max(Comparator.comparingLong(account -> account.bytes));
    if (next.isEmpty()) {
      eligible.forEach(account -> account.askedThisTurn = false);
    }
    return next.orElse(null);
  }

  private synchronized void change(Account account, long bytes) {
    var grows = bytes > account.bytes;
    used += bytes - account.bytes;
    account.bytes = bytes;
    if (bytes < account.unfreeable) {
      setUnfreeable(account, bytes);
    }
    // The goal is the memory that cannot be freed plus half of the rest of the budget. With a lower
    // goal, each write would trigger a snapshot.
    var goal = max / 2 + unfreeable / 2;
    if (grows && used > goal) {
      askForRoom(goal);
    }
  }

  private void setUnfreeable(Account account, long bytes) {
    unfreeable += bytes - account.unfreeable;
    account.unfreeable = bytes;
  }

  /** The memory that one peer holds. Used by one thread at a time. */
  public final class Account {
    private final Runnable makeRoom;
    private long bytes;
    private volatile boolean asked;

    /**
     * Whether the peer was asked to free memory in the current turn. A turn ends when all eligible
     * peers have been asked.
     */
    private boolean askedThisTurn;

    /** The size in bytes that remained when the peer had freed as much as it could. */
    private long unfreeable;

    private Account(Runnable makeRoom) {
      this.makeRoom = makeRoom;
    }

    /** Updates the number of bytes that the peer holds. */
    public void holds(long now) {
      if (Math.abs(now - bytes) >= MIN_CHANGE_BYTES) {
        change(this, now);
      }
    }

    /**
     * Whether the peer was asked to free memory and has not {@linkplain #answered answered} yet.
     */
    public boolean isAsked() {
      return asked;
    }

    /** Records that the peer has freed as much memory as it could. */
    public void answered() {
      if (asked) {
        synchronized (MemoryBudget.this) {
          asked = false;
          askedPeers--;
          setUnfreeable(this, bytes);
        }
      }
    }

    /** Closes the account when the peer stops. */
    public void close() {
      synchronized (MemoryBudget.this) {
        answered(); // Under the lock, because another thread may be asking this peer.
        if (accounts.remove(this)) {
          change(this, 0);
        }
      }
    }
  }
}

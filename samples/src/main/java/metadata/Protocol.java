package metadata;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.Keys;
import io.pekkoraft.Query;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The commands, queries and notifications of the service. The constructors reject invalid requests,
 * so those fail in the client and never reach the log.
 *
 * <p>A <em>revision</em> is the log index of the command that has written a key. A <em>lease</em>
 * deletes its keys unless it is renewed in time. Its id is the log index of its {@link Grant}.
 */
@SuppressWarnings("ArrayRecordComponent") // Nothing changes or compares the arrays.
public final class Protocol {
  public static final String GROUP = "metadata";

  /** The revision of a key that does not exist. */
  public static final long ABSENT = 0;

  public static final long NO_LEASE = 0;

  /** Limits a transaction and a lease, so that a watcher can receive all changes of a command. */
  public static final int MAX_KEYS = 128;

  private Protocol() {}

  public record Entry(String key, byte[] value, long revision, long lease) {}

  /** Holds if the key was last written at this revision, or is {@link #ABSENT} as expected. */
  public record Compare(String key, long revision) {
    public Compare {
      checkKey(key);
    }
  }

  public sealed interface Operation {
    String key();
  }

  public record Put(String key, byte[] value, long lease) implements Operation {
    public Put {
      checkKey(key);
      requireNonNull(value, "value");
    }
  }

  public record Delete(String key) implements Operation {
    public Delete {
      checkKey(key);
    }
  }

  /** Applies all operations if all comparisons hold, and otherwise changes nothing. */
  public record Transaction(List<Compare> comparisons, List<Operation> operations)
      implements Command<Outcome>, CborSerializable {
    public Transaction {
      comparisons = List.copyOf(comparisons);
      operations = List.copyOf(operations);
      require(operations.size() <= MAX_KEYS, "A transaction has at most 128 operations.");
    }

    public static Transaction put(String key, byte[] value) {
      return new Transaction(List.of(), List.of(new Put(key, value, NO_LEASE)));
    }

    public static Transaction delete(String key) {
      return new Transaction(List.of(), List.of(new Delete(key)));
    }
  }

  public enum Status {
    APPLIED,
    COMPARISON_FAILED,
    NO_SUCH_LEASE,
    LEASE_FULL
  }

  public record Outcome(Status status, long revision) {}

  /** Replies with the id of a new lease. */
  public record Grant(Duration timeToLive) implements Command<Long>, CborSerializable {
    public Grant {
      require(
          timeToLive.toMillis() > 0 && timeToLive.compareTo(Duration.ofDays(1)) <= 0,
          "The time to live must be from 1 ms to 1 day.");
    }
  }

  /** Restarts the lease's time to live. Replies false if the lease no longer exists. */
  public record Renew(long lease) implements Command<Boolean>, CborSerializable {}

  /** Deletes a lease and its keys. Replies false if the lease no longer exists. */
  public record Revoke(long lease) implements Command<Boolean>, CborSerializable {}

  /** Publishes {@link Marked} to the watchers of a prefix, and replies with its revision. */
  public record Mark(String prefix) implements Command<Long>, CborSerializable {
    public Mark {
      checkKey(prefix);
    }
  }

  public record Get(String key) implements Query<Optional<Entry>>, CborSerializable {
    public Get {
      checkKey(key);
    }
  }

  /**
   * Reads the first page of the keys that start with {@code prefix} and are at least {@code from}.
   */
  public record Range(String prefix, String from) implements Query<Page>, CborSerializable {
    public Range {
      checkKey(prefix);
      checkKey(from);
    }
  }

  /** Entries in the order of their keys' UTF-8 bytes, and the first key of the next page. */
  public record Page(List<Entry> entries, Optional<String> next) {}

  public sealed interface Event extends CborSerializable {}

  /**
   * A change of one key. The records have no {@code Optional} field, so the library knows that
   * serialization keeps them intact, and each server saves reading them back.
   */
  public sealed interface Changed extends Event {
    String key();
  }

  public record Written(Entry entry) implements Changed {
    @Override
    public String key() {
      return entry.key();
    }
  }

  public record Deleted(String key) implements Changed {}

  /** Tells a watcher that it has received all changes before a {@link Mark}. */
  public record Marked() implements Event {}

  /** Changes are published under their keys, so a key must be one that a watcher can select. */
  private static void checkKey(String key) {
    var _ = Keys.exact(key);
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }
}

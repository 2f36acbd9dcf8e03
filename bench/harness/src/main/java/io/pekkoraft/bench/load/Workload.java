package io.pekkoraft.bench.load;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * A case of the benchmark, which is a row of the result tables. Its name is the operation, followed
 * by whatever differs from the defaults, such as {@code write-64-client-16k}.
 *
 * @param inFlight the constant number of requests without a reply
 * @param payloadBytes the size of a command's content
 */
public record Workload(
    Operation operation, int inFlight, Caller caller, int payloadBytes, Variant variant) {
  private static final int DEFAULT_IN_FLIGHT = 256;
  private static final int DEFAULT_BYTES = 256;
  private static final int KIB = 1024;

  public enum Operation {
    /** Commands, each synced to the disks of a quorum. */
    WRITE,
    /** Linearizable reads. */
    READ,
    /** Acquires the one lock, and releases it at once. */
    LOCK,
    /** The time until new processes have a leader, and their first writes. */
    START,
    /** The time from a SIGKILL of the leader until the next acknowledged write. */
    FAILOVER,
    /** Reads while all followers are stopped, so that none may be served. */
    ISOLATED,
    /** The time from a restart with a million entries in the log until the next write. */
    RECOVERY;

    /** Whether each measurement has processes of its own. */
    public boolean startsCluster() {
      return this != WRITE && this != READ && this != LOCK;
    }
  }

  public enum Caller {
    /** The leader's process. */
    LEADER,
    /** A follower's process. */
    FOLLOWER,
    /** A session in the leader's process. */
    SESSION,
    /** A typed actor in the leader's process. */
    ACTOR,
    /** A process without a peer, which has Pekko's remoting. */
    CLIENT,
    /** A process without a peer, which only connects outward. */
    OUTSIDE;

    public boolean hasOwnProcess() {
      return this == CLIENT || this == OUTSIDE;
    }
  }

  public enum Variant {
    /** A counter. Its commands are Jackson records in Pekko Raft, and bytes in other systems. */
    PLAIN,
    /** Each sync takes at least 2 ms. */
    SLOW,
    /** Other systems also serialize each command with Jackson, and read it on each peer. */
    JACKSON,
    /** Like {@link #JACKSON}, with an {@link Order} as the command. */
    ORDER,
    /** Each command publishes a value under a key. */
    PUBLISH,
    /** Like {@link #PUBLISH}, while 1 000 watchers wait for other keys. */
    WATCHED,
    /** Like {@link #PUBLISH}, with 1 000 subscribers that have stopped reading. */
    STALLED,
    /** A counter with 100 000 pending timers. */
    TIMERS,
    /** Deposits to a large map of accounts on the heap. */
    ACCOUNTS,
    /** A large key-value store on disk: the sample metadata service, or etcd. */
    DISK,
    /** A start with an AOT cache. */
    AOT
  }

  public Workload {
    require(inFlight >= 1, "At least one request must be in flight");
    require(payloadBytes >= Long.BYTES, "A command needs at least 8 bytes");
    require(
        variant == Variant.PLAIN
            || switch (operation) {
              case WRITE -> variant != Variant.AOT;
              case READ -> variant == Variant.DISK;
              case LOCK -> variant == Variant.SLOW;
              case START -> variant == Variant.AOT;
              case FAILOVER, ISOLATED, RECOVERY -> false;
            },
        word(operation) + " has no variant " + word(variant));
    require(
        operation.startsCluster()
            ? caller == Caller.LEADER
            : operation != Operation.LOCK || !Set.of(Caller.SESSION, Caller.ACTOR).contains(caller),
        word(operation) + " has no caller " + word(caller));
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException(problem + ".");
    }
  }

  /** Reads a name. The words after the operation may have any order. */
  public static Workload parse(String name) {
    var words = name.split("-", -1);
    var operation = find(Operation.values(), words[0]).orElseThrow(() -> unknown(words[0], name));
    var inFlight = DEFAULT_IN_FLIGHT;
    var caller = Caller.LEADER;
    var bytes = DEFAULT_BYTES;
    var variant = Variant.PLAIN;
    for (var word : Arrays.asList(words).subList(1, words.length)) {
      if (word.matches("\\d{1,6}")) {
        inFlight = Integer.parseInt(word);
      } else if (word.matches("\\d{1,6}[bk]")) {
        bytes = Integer.parseInt(word, 0, word.length() - 1, 10) * (word.endsWith("k") ? KIB : 1);
      } else if (find(Caller.values(), word).isPresent()) {
        require(caller == Caller.LEADER, name + " has two callers");
        caller = find(Caller.values(), word).orElseThrow();
      } else {
        require(variant == Variant.PLAIN, name + " has two variants");
        variant = find(Variant.values(), word).orElseThrow(() -> unknown(word, name));
      }
    }
    return new Workload(operation, inFlight, caller, bytes, variant);
  }

  private static IllegalArgumentException unknown(String word, String name) {
    return new IllegalArgumentException("Unknown word '" + word + "' in the case " + name + ".");
  }

  private static <E extends Enum<E>> Optional<E> find(E[] values, String word) {
    return Arrays.stream(values).filter(value -> word(value).equals(word)).findFirst();
  }

  private static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  /** The name, which {@link #parse} reads. */
  @Override
  public String toString() {
    var words = new ArrayList<String>();
    words.add(word(operation));
    if (!operation.startsCluster() || inFlight != DEFAULT_IN_FLIGHT) {
      words.add("" + inFlight);
    }
    if (caller != Caller.LEADER) {
      words.add(word(caller));
    }
    if (payloadBytes != DEFAULT_BYTES) {
      words.add(payloadBytes % KIB == 0 ? payloadBytes / KIB + "k" : payloadBytes + "b");
    }
    if (variant != Variant.PLAIN) {
      words.add(word(variant));
    }
    return String.join("-", words);
  }
}

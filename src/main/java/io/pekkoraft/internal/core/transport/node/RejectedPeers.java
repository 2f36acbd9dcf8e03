package io.pekkoraft.internal.core.transport.node;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.PrintableText;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.jspecify.annotations.NullMarked;

/**
 * Explains why the messages of a peer keep being dropped: the peer sends from an address other than
 * the one that this node knows. A short mismatch is normal while an address spreads. Thread-safe.
 */
@NullMarked
final class RejectedPeers {
  private static final long PATIENCE_NANOS = Duration.ofSeconds(5).toNanos();

  /** The minimum time between two warnings, whichever peers they concern. */
  private static final long INTERVAL_NANOS = Duration.ofSeconds(30).toNanos();

  private static final int MAX_SENDERS = 100;

  private record Sender(String group, PeerId peer, String node) {}

  private record Drops(long firstNanos, long lastNanos) {}

  private final LinkedHashMap<Sender, Drops> drops = new LinkedHashMap<>();
  private Optional<Long> lastWarningNanos = Optional.empty();

  /**
   * Records a dropped message, and returns a warning if one is due.
   *
   * @param known the address that this node has for the peer
   */
  synchronized Optional<String> record(
      String group, PeerId peer, String from, Optional<Address> known, long nowNanos) {
    var sender = new Sender(group, peer, from);
    var earlier = drops.remove(sender);
    var first =
        earlier == null || nowNanos - earlier.lastNanos() > INTERVAL_NANOS
            ? nowNanos
            : earlier.firstNanos();
    drops.put(sender, new Drops(first, nowNanos));
    if (drops.size() > MAX_SENDERS) {
      drops.pollFirstEntry();
    }
    if (nowNanos - first < PATIENCE_NANOS
        || lastWarningNanos.filter(last -> nowNanos - last < INTERVAL_NANOS).isPresent()) {
      return Optional.empty();
    }
    lastWarningNanos = Optional.of(nowNanos);
    var node = PrintableText.line(from);
    var start = "This node ignores peer " + group + "/" + peer + " on " + node + ", because ";
    return Optional.of(
        known
            .map(address ->
                start
                    + "it expects that peer on "
                    + address
                    + ". If the peer has moved, run `pekko-raft ctl set-address "
                    + peer
                    + " "
                    + node
                    + " --group "
                    + group
                    + "`, or call RaftAdmin.changeAddress. Otherwise compare the maps of addresses"
                    + " on both nodes.")
            .orElse(
                start
                    + "it does not know that peer. Add the peer to this node's map of addresses, or"
                    + " set pekko-raft.node.accept-newcomers = on."));
  }
}

package io.pekkoraft.internal.cluster.placement.plan;

import java.util.Comparator;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;

/**
 * Identifies one run of a node, from the start of its actor system until its termination. A node
 * that restarts at the same address is a new incarnation. This record corresponds to Pekko's {@code
 * UniqueAddress}.
 *
 * @param uid the random number that identifies this run in Pekko Cluster. It is not the uid that
 *     the library's own transport uses for the node
 */
public record NodeIncarnation(String address, long uid) implements Comparable<NodeIncarnation> {
  private static final Comparator<NodeIncarnation> ORDER =
      Comparator.comparing(NodeIncarnation::address).thenComparingLong(NodeIncarnation::uid);

  public static NodeIncarnation of(Address address, long uid) {
    return new NodeIncarnation(address.toString(), uid);
  }

  public Address parsedAddress() {
    return AddressFromURIString.parse(address);
  }

  @Override
  public int compareTo(NodeIncarnation other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return address + "#" + uid;
  }
}

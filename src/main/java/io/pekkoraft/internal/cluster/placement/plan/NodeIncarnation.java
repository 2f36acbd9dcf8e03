package io.pekkoraft.internal.cluster.placement.plan;

import java.util.Comparator;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;

/**
 * One run of a node, from the start of its actor system to its end: Pekko's {@code UniqueAddress}.
 *
 * @param uid the node's uid in Pekko Cluster, a random number. The transport has another uid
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

package io.pekkoraft.tool.demo;

import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.remote.RARP;
import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;

/** Disconnects the network of an actor system. */
@SuppressWarnings(
    "deprecation") // ThrottlerTransportAdapter belongs to the deprecated classic remoting.
public final class NetworkPartition {
  private NetworkPartition() {}

  /**
   * Drops all messages to and from the other nodes. This needs {@code
   * pekko.remote.artery.advanced.test-mode}, Pekko's own setting for such tests.
   *
   * @param others the addresses of the other nodes
   */
  public static void isolate(ActorSystem<?> system, Stream<Address> others) {
    var transport = ((RARP) RARP.get(system)).provider().transport();
    var bothDirections = bothDirections();
    others.forEach(
        other ->
            transport.managementCommand(
                new ThrottlerTransportAdapter.SetThrottle(
                    other, bothDirections, ThrottlerTransportAdapter.Blackhole$.MODULE$)));
  }

  /**
   * Returns {@code Direction.Both} by reflection, because Java code can't name this nested Scala
   * object.
   */
  private static ThrottlerTransportAdapter.Direction bothDirections() {
    try {
      return (ThrottlerTransportAdapter.Direction)
          Class.forName(ThrottlerTransportAdapter.Direction.class.getName() + "$Both$")
              .getField("MODULE$")
              .get(null);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(
          "The demo can't disconnect a node: this version of Pekko has no"
              + " ThrottlerTransportAdapter.Direction.Both. Use the version that Pekko Raft"
              + " was built with.",
          e);
    }
  }
}

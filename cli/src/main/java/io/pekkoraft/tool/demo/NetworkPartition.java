package io.pekkoraft.tool.demo;

import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.remote.RARP;
import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;

/**
 * Disconnects an actor system from the other nodes of its cluster. The ticket office demo uses this
 * class to imitate a killed process: a node is disconnected before it terminates, so that it cannot
 * notify the other nodes.
 */
@SuppressWarnings(
    "deprecation") // ThrottlerTransportAdapter belongs to the deprecated classic remoting.
public final class NetworkPartition {
  private NetworkPartition() {}

  /**
   * Drops all remoting messages between {@code system} and the other nodes. This requires {@code
   * pekko.remote.artery.advanced.test-mode}, which is Pekko's own setting for such tests, to be
   * enabled.
   *
   * @param others the addresses of the other nodes
   */
  public static void isolate(ActorSystem<?> system, Stream<Address> others) {
    var transport = ((RARP) RARP.get(system)).provider().transport();
    var bothDirections = bothDirections();
    others.forEach(other ->
        transport.managementCommand(
            new ThrottlerTransportAdapter.SetThrottle(
                other, bothDirections, ThrottlerTransportAdapter.Blackhole$.MODULE$)));
  }

  /**
   * Returns {@code Direction.Both}. The object is looked up by reflection, because Java code cannot
   * refer to this nested Scala object.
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

package io.pekkoraft.guide;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.Map;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** One of three nodes with a replicated counter. The argument is its id: n1, n2 or n3. */
public class CounterNode {
  public static void main(String[] args) {
    var nodes =
        Map.of(
            PeerId.of("n1"), AddressFromURIString.parse("raft://shop@127.0.0.1:7401"),
            PeerId.of("n2"), AddressFromURIString.parse("raft://shop@127.0.0.1:7402"),
            PeerId.of("n3"), AddressFromURIString.parse("raft://shop@127.0.0.1:7403"));
    start(PeerId.of(args[0]), nodes);
  }

  static ActorSystem<?> start(PeerId self, Map<PeerId, Address> nodes) {
    var address = nodes.get(self);
    var config =
        ConfigFactory.parseMap(
                Map.of(
                    "pekko-raft.node.tcp.hostname", address.getHost().get(),
                    "pekko-raft.node.tcp.port", address.getPort().get(),
                    "pekko-raft.data-dir", "data/" + self))
            .withFallback(ConfigFactory.load());
    return ActorSystem.create(
        Behaviors.setup(context -> {
          // An exception in this block is logged and ends the process.
          var system = context.getSystem();
          var counter =
              RaftGroup.spawn(
                  system, "counter", self, nodes, Counter::new, RaftSettings.create(system));
          counter
              .propose(new Counter.Add(1))
              .whenComplete((sum, failure) ->
                  System.out.println(failure == null ? "The sum is " + sum : failure));
          return Behaviors.empty();
        }),
        address.system(),
        config);
  }
}

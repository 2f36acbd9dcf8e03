package io.pekkoraft.guide;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.eventstream.EventStream;

/** Code for groups that the guide quotes. {@code ExcerptsTest} checks that the quotations match. */
final class GroupExamples {
  private GroupExamples() {}

  static void subscribe(ActorSystem<?> system, ActorRef<RaftEvent> subscriber) {
    system.eventStream().tell(new EventStream.Subscribe<>(RaftEvent.class, subscriber));
  }

  static RaftGroup spawnWithSettings(ActorSystem<?> system) {
    var peers = PeerId.setOf("p1", "p2", "p3");
    var overrides = ConfigFactory.parseString("client.timeout = 1 minute");
    var settings = RaftSettings.create(system, overrides);
    var counter = RaftGroup.spawn(system, "counter", peers, Counter::new, settings);

    return counter;
  }

  static CompletionStage<VersionedConfiguration> replacePeer(RaftGroup counter) {
    var admin = counter.admin();
    var replaced =
        admin
            .spawnPeer(PeerId.of("p4"))
            .thenCompose(spawned -> admin.members())
            .thenCompose(
                members -> admin.changeMembership(members.change().add("p4").remove("p1")));

    return replaced;
  }

  static CompletionStage<VersionedConfiguration> join(
      ActorSystem<?> system, PeerId self, Map<PeerId, Address> nodes) {
    var counter =
        RaftGroup.join(system, "counter", self, nodes, Counter::new, RaftSettings.create(system));
    var admin = counter.admin();
    var joined =
        admin.members().thenCompose(members -> admin.changeMembership(members.change().add(self)));

    return joined;
  }

  static CompletionStage<PeerId> transferLeadership(RaftGroup counter) {
    return counter.admin().transferLeadership(PeerId.of("p2"));
  }

  static CompletionStage<Done> delete(RaftGroup counter) {
    return counter.delete();
  }
}

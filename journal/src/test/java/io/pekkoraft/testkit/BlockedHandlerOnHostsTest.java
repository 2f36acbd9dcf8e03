package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CommandHandler;
import io.pekkoraft.FullTier;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A simulated node has one processor: while a task runs on a peer's thread, all actors wait. */
@Tag("simulated")
@FullTier
class BlockedHandlerOnHostsTest {
  private static final long BLOCKS = 1000;

  private static final class Blocking extends SumMachine {
    @Override
    public CommandHandler<Long> commandHandler() {
      var adds = super.commandHandler();
      return (context, sum, command) -> {
        if (command.equals(new Add(BLOCKS))) {
          World.currentNode().addTaskTime(Duration.ofSeconds(60).toNanos());
        }
        return adds.handle(context, sum, command);
      };
    }
  }

  private static RaftGroup init(Hosts hosts, String name) {
    var groups =
        hosts.all().stream()
            .map(host ->
                host.request(() ->
                    CompletableFuture.completedStage(
                        ClusterRaft.get(host.process().system()).init(name, Blocking::new))))
            .toList();
    hosts.await("init", () -> groups.stream().allMatch(CompletableFuture::isDone));
    return groups.getFirst().join();
  }

  private static List<RaftEvent> watchRoles(Hosts hosts) {
    var changes = new ArrayList<RaftEvent>();
    for (var host : hosts.all()) {
      var system = host.process().system();
      hosts
          .world()
          .runAs(
              host.process(),
              () -> {
                var listener =
                    system.systemActorOf(
                        Behaviors.receive(RaftEvent.RoleChanged.class)
                            .onAnyMessage(change -> {
                              changes.add(change);
                              return Behaviors.same();
                            })
                            .build(),
                        "roles",
                        Props.empty());
                system
                    .eventStream()
                    .tell(new EventStream.Subscribe<>(RaftEvent.RoleChanged.class, listener));
              });
    }
    return changes;
  }

  @Test
  @DisplayName(
      "while a handler blocks for 60 s, no node is downed, no election starts, and another group"
          + " and the journal keep serving")
  void blockedForAMinute() {
    Hosts.run(
        1,
        3,
        1,
        hosts -> {
          hosts.settle();
          var blocked = init(hosts, "blocked");
          var other = init(hosts, "other");
          hosts.runFor(Duration.ofSeconds(40)); // A node that has just joined has a longer lease.
          hosts.awaitNoProblem();
          var host = hosts.host(1);
          var processes = hosts.all().stream().map(Host::process).toList();
          var roleChanges = watchRoles(hosts);

          var _ = host.request(() -> blocked.propose(new Add(BLOCKS)));
          for (long count = 1; count <= 11; count++) {
            hosts.runFor(Duration.ofSeconds(5));
            assertThat(hosts.resultOf(host.request(() -> other.propose(new Add(1)))))
                .contains(count);
            hosts.all().forEach(hosts::requireAnswersThrough);
          }
          assertThat(hosts.resultOf(host.request(() -> blocked.read(new SumMachine.Get()))))
              .isEmpty();
          hosts.runFor(Duration.ofSeconds(10));

          assertThat(hosts.resultOf(host.request(() -> blocked.read(new SumMachine.Get()))))
              .contains(BLOCKS);
          assertThat(processes).allMatch(Node::isAlive);
          assertThat(roleChanges).isEmpty();
        });
  }
}

package io.pekkoraft.javadsl;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.group.PeerFactory;
import io.pekkoraft.protocol.ClientMessage;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * Creates the behavior of a single peer (one member of a Raft group), for applications that spawn
 * and supervise peers themselves. Alternatively, {@link RaftGroup} spawns and supervises the peers
 * for the application.
 *
 * <pre>{@code
 * var peers = PeerId.setOf("p1", "p2", "p3");
 * context.spawn(Raft.create("counter", PeerId.of("p1"), peers, Counter::new),
 *     "p1", DispatcherSelector.fromConfig("pekko-raft.dispatcher"));
 * }</pre>
 *
 * <p>The initial peers of a group are its founding members. They are all {@linkplain #create
 * created} with the same set of peers, and bootstrap the group once all of them are running. The
 * set is then stored in their journals. From then on, the members are changed with {@link
 * ClientMessage.ChangeMembership} (§6). Peers that are added later are created with {@link #join}.
 */
public final class Raft {
  private Raft() {}

  /**
   * Creates the behavior of one of the founding members of a group, with the settings of the actor
   * system.
   *
   * <p>The peer stops when its journal fails, and the parent actor decides whether to restart it. A
   * restarted peer recovers from its journal. Spawn the peer on {@code pekko-raft.dispatcher}, so
   * that application code that blocks the default dispatcher does not delay the peer.
   *
   * @param group the name of the group. Together with {@code id}, it identifies the peer's journal
   * @param peers the ids of all founding members, including {@code id}. Every founding member must
   *     be given the same set. Peers with different sets do not form a group together
   * @param machine creates the state machine
   * @throws IllegalArgumentException if {@code peers} is empty or has more than {@link
   *     Configuration#MAX_PEERS} ids
   */
  @ApiMayChange
  public static Behavior<ClientMessage> create(
      String group, PeerId id, Set<PeerId> peers, Supplier<? extends StateMachine<?>> machine) {
    requireArguments(group, id, machine);
    var founders = Configuration.of(peers);
    return Behaviors.setup(context ->
        PeerFactory.create(group, id, founders, machine, PeerSettings.create(context.getSystem())));
  }

  /**
   * Creates the behavior of a founding member like {@link #create(String, PeerId, Set, Supplier)},
   * but with the given settings.
   */
  @ApiMayChange
  public static Behavior<ClientMessage> create(
      String group,
      PeerId id,
      Set<PeerId> peers,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    requireArguments(group, id, machine);
    requireNonNull(settings, "settings must not be null");
    return PeerFactory.create(group, id, Configuration.of(peers), machine, settings.values());
  }

  /**
   * Creates the behavior of a peer that joins an existing group. The peer is passive until {@link
   * ClientMessage.ChangeMembership} adds it to the group and the leader sends it the log. Once the
   * peer belongs to the group, it may be started with this method or with {@link #create}.
   *
   * @param group the name of the group. Together with {@code id}, it identifies the peer's journal
   * @param id an id that no other peer of the group has
   * @param machine creates the state machine
   */
  @ApiMayChange
  public static Behavior<ClientMessage> join(
      String group, PeerId id, Supplier<? extends StateMachine<?>> machine, RaftSettings settings) {
    requireArguments(group, id, machine);
    requireNonNull(settings, "settings must not be null");
    return PeerFactory.create(group, id, Configuration.NONE, machine, settings.values());
  }

  private static void requireArguments(String group, PeerId id, Supplier<?> machine) {
    requireNonNull(group, "group must not be null");
    requireNonNull(id, "id must not be null");
    requireNonNull(machine, "machine must not be null");
  }
}

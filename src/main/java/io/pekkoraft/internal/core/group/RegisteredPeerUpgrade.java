package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.files.NodeFormat;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.raft.protocol.NodeUpgrade;
import io.pekkoraft.internal.core.transport.NodeFormats;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;

/** The {@link NodeUpgrade} of a peer that runs in the {@link PeerRegistry} of an actor system. */
final class RegisteredPeerUpgrade implements NodeUpgrade {
  private final String group;
  private final NodeFormat node;
  private final Function<PeerId, Optional<NodeFormats>> formatsOf;
  private final boolean isSimulated;
  private volatile int held;
  private volatile CompletableFuture<Void> marked = CompletableFuture.completedFuture(null);

  RegisteredPeerUpgrade(
      ActorSystem<?> system, String group, Function<PeerId, Optional<NodeFormats>> formatsOf) {
    this.group = group;
    this.node = NodeFormat.get(system);
    this.formatsOf = formatsOf;
    this.isSimulated = SimulatedRuntime.of(system).isPresent();
  }

  @Override
  public OptionalInt ofPlacement() {
    return node.ofPlacement(group);
  }

  @Override
  public OptionalInt forNewGroup(PeerId member) {
    return formatsOf.apply(member).stream().mapToInt(NodeFormats::active).findAny();
  }

  @Override
  public void holds(int version) {
    if (version > held) {
      raise(version);
    }
  }

  private synchronized void raise(int version) {
    if (version > held) {
      node.record(version);
      if (!isSimulated) {
        marked = node.raiseMarker(version);
      }
      held = version;
    }
  }

  @Override
  public boolean isMarked() {
    return marked.state() == Future.State.SUCCESS;
  }

  @Override
  public void whenMarked(Runnable onMarked, Consumer<Throwable> onFailure) {
    var _ =
        marked
            .thenRun(onMarked)
            .exceptionally(failure -> {
              onFailure.accept(ExceptionCauses.unwrapped(failure));
              return null;
            });
  }

  @Override
  public void warnNotFinalized(String text) {
    node.warnNotFinalized(text);
  }
}

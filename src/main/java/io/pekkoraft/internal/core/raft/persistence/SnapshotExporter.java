package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Exported;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotExported;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Collection;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.jspecify.annotations.NullMarked;

/**
 * The child actor of a peer that writes <em>exports</em>: snapshots with the whole state of a
 * {@link StoredState}. An export can take minutes. The {@link SnapshotWriter} continues to flush
 * the state meanwhile, so the changes in memory stay bounded.
 */
@NullMarked
public final class SnapshotExporter extends AbstractBehavior<SnapshotExporter.Command> {
  private final Supplier<SnapshotStorage> exports;
  private final DiskState disk;
  private final SnapshotFormat<Object> format;
  private final CancellationFlag cancellationFlag;
  private final ActorRef<SelfMessage> peer;

  /** A request from the peer to its exporter. */
  public sealed interface Command {}

  /** Exports a frozen state, and releases it. */
  public record Export(CapturedState state, Bytes configuration) implements Command {}

  /** Deletes all exports except {@code ids}. */
  public record Retain(Collection<SnapshotId> ids) implements Command {}

  private SnapshotExporter(
      ActorContext<Command> context,
      Supplier<SnapshotStorage> exports,
      DiskState disk,
      SnapshotFormat<Object> format,
      CancellationFlag cancellationFlag,
      ActorRef<SelfMessage> peer) {
    super(context);
    this.exports = exports;
    this.disk = disk;
    this.format = format;
    this.cancellationFlag = cancellationFlag;
    this.peer = peer;
  }

  public static Behavior<Command> create(
      Supplier<SnapshotStorage> exports,
      DiskState disk,
      SnapshotFormat<Object> format,
      CancellationFlag cancellationFlag,
      ActorRef<SelfMessage> peer) {
    return Behaviors.setup(
        context -> new SnapshotExporter(context, exports, disk, format, cancellationFlag, peer));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Export.class, this::onExport)
        .onMessage(Retain.class, this::onRetain)
        .build();
  }

  private Behavior<Command> onExport(Export export) {
    CapturedState state = export.state();
    try (var file = exports.get().write(state.position(), export.configuration())) {
      SnapshotContent.write(state, format, cancellationFlag.wrap(whileRoomRemains(file)));
      peer.tell(new Exported(file.commit()));
    } catch (IOException | RuntimeException e) {
      peer.tell(new NotExported(state.position(), SnapshotException.reason(e)));
    } finally {
      format.release(state.machineState());
    }
    return this;
  }

  /** An export that filled the disk would make the writes of the state and of the log fail. */
  private OutputStream whileRoomRemains(SnapshotStorage.NewSnapshot file) {
    return new FilterOutputStream(new SnapshotOutputStream(file)) {
      @Override
      public void write(byte[] array, int offset, int length) throws IOException {
        disk.requireRoom(length);
        out.write(array, offset, length);
      }
    };
  }

  private Behavior<Command> onRetain(Retain retain) {
    try {
      exports.get().retain(retain.ids());
    } catch (SnapshotException e) {
      getContext().getLog().warn("Old exports of a state can't be deleted: {}", e.getMessage());
    }
    return this;
  }
}

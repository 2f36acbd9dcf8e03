package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.raft.persistence.CancellationFlag;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.persistence.SnapshotExporter;
import io.pekkoraft.internal.core.raft.persistence.SnapshotReader;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.core.raft.rules.apply.MachineVersion;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.raft.snapshotfile.PeerFiles;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The child actors of a peer (one member of a Raft group) that read and write snapshots. These
 * actors perform blocking I/O, so they run on a separate dispatcher.
 *
 * @param exporter present if the state {@linkplain DiskState#isExported is exported}. The {@code
 *     reader} then reads the exports
 * @param cancellationFlag cancels the current work of {@code writer} when the peer stops
 */
public record SnapshotWorkers(
    ActorRef<SnapshotWriter.Command> writer,
    ActorRef<SnapshotReader.Command> reader,
    Optional<ActorRef<SnapshotExporter.Command>> exporter,
    CancellationFlag cancellationFlag) {
  public static SnapshotWorkers spawn(ActorContext<RaftMessage> context, PeerSetup setup) {
    var cancellationFlag = new CancellationFlag();
    var self = context.getSelf();
    var storage = setup.environment().snapshots();
    var dispatcher = RaftDispatchers.SNAPSHOTS;
    // The cast is safe, because the format matches the type of the state machine's state.
    @SuppressWarnings("unchecked")
    var format = (SnapshotFormat<Object>) setup.format();
    var peerName = setup.group() + "/" + setup.id();
    var writer =
        context.spawn(
            SnapshotWriter.create(
                peerName,
                storage,
                format,
                MachineVersion.of(setup.machine()),
                setup.diskState(),
                cancellationFlag,
                self.narrow()),
            "snapshot-writer",
            dispatcher);
    var exported = setup.diskState().filter(DiskState::isExported);
    Supplier<SnapshotStorage> sent =
        exported.isEmpty() ? storage : () -> ((PeerFiles) storage.get()).states().exports();
    var reader =
        context.spawn(SnapshotReader.create(sent, self.narrow()), "snapshot-reader", dispatcher);
    var exporter =
        exported
            .map(it -> SnapshotExporter.create(sent, it, format, cancellationFlag, self.narrow()))
            .map(behavior -> context.spawn(behavior, "snapshot-exporter", dispatcher));
    exporter.ifPresent(context::watch);
    context.watch(writer);
    context.watch(reader);
    return new SnapshotWorkers(writer, reader, exporter, cancellationFlag);
  }
}

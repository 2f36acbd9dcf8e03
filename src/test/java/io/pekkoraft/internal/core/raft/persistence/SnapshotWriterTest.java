package io.pekkoraft.internal.core.raft.persistence;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.files.DirectoryLock;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Appended;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Loaded;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotChecked;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotLoaded;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotReceived;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotRestorable;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotTaken;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Opened;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Received;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Restorable;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Taken;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.apply.RuntimeState;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable;
import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotReceiver.Attempt;
import io.pekkoraft.internal.core.raft.snapshotfile.FileSnapshotStorage;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotDirectory;
import io.pekkoraft.internal.core.raft.snapshotfile.WriteThrottle;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotWriterTest {
  private static final Attempt ATTEMPT = new Attempt(7);
  private static final long SYNC_BYTES = 1024;

  @TempDir Path directory;
  private final TestInbox<SelfMessage> peer = TestInbox.create();
  private final CancellationFlag cancellationFlag = new CancellationFlag();
  private final TextFormat format = new TextFormat();
  private FileSnapshotStorage storage;
  private BehaviorTestKit<SnapshotWriter.Command> writer;

  /**
   * The format for states that are strings. Writing fails for the state "unwritable", and reading
   * fails for the state "unreadable".
   */
  private static final class TextFormat implements SnapshotFormat<Object> {
    private boolean isReadable = true;
    private boolean isReleasable = true;

    @Override
    public void write(Object state, OutputStream out) throws IOException {
      if (state.equals("unwritable")) {
        throw new IOException("injected failure");
      }
      out.write(state.toString().getBytes(StandardCharsets.US_ASCII));
    }

    @Override
    public Object read(InputStream in) throws IOException {
      var state = new String(in.readAllBytes(), StandardCharsets.US_ASCII);
      if (!isReadable || state.equals("unreadable")) {
        throw new IOException("injected failure");
      }
      return state;
    }

    @Override
    public void release(Object frozen) {
      if (!isReleasable) {
        throw new IllegalStateException("injected failure");
      }
    }
  }

  @BeforeEach
  void open() {
    storage = FileSnapshotStorage.open(directory, SYNC_BYTES, WriteThrottle.Pause.NONE);
    writer =
        BehaviorTestKit.create(
            SnapshotWriter.create(
                "kv/p1",
                () -> storage,
                format,
                1,
                Optional.empty(),
                cancellationFlag,
                peer.getRef()));
  }

  @AfterEach
  void close() {
    storage.close();
  }

  private static SnapshotWriter.Take takeRequest(long index, String state) {
    return new SnapshotWriter.Take(
        new CapturedState(
            new LogPosition(Term.of(1), LogIndex.of(index)),
            state,
            new SessionTable().encode(),
            RuntimeState.INITIAL),
        Bytes.EMPTY);
  }

  private SnapshotMeta takeSnapshot(long index, String state) {
    writer.run(takeRequest(index, state));
    return ((Taken) peer.receiveMessage()).meta();
  }

  private static byte[] content(String state) throws IOException {
    var content = new ByteArrayOutputStream();
    SnapshotContent.write(takeRequest(1, state).state(), new TextFormat(), content);
    return content.toByteArray();
  }

  /** Content whose first byte is the unknown format version 99. */
  private static byte[] contentWithUnknownVersion() {
    return new byte[] {99, 1, 2, 3, 4, 5};
  }

  private static SnapshotMeta meta(long index, byte[] content) {
    return new SnapshotMeta(
        new LogPosition(Term.of(1), LogIndex.of(index)),
        Bytes.EMPTY,
        content.length,
        Checksum.of(Bytes.wrap(content)));
  }

  private List<Long> committedIndexes() throws IOException {
    return SnapshotDirectory.list(directory).stream()
        .filter(item -> item.isCommitted())
        .flatMap(item -> item.id().stream())
        .sorted(Comparator.reverseOrder())
        .map(id -> id.position().index().value())
        .toList();
  }

  private void assertNoSnapshotFile() throws IOException {
    assertThat(SnapshotDirectory.list(directory))
        .allMatch(item -> item.file().endsWith(DirectoryLock.FILE));
  }

  @Test
  @DisplayName("a snapshot is on disk when the peer is notified, and can be loaded")
  void takesAndLoads() {
    var meta = takeSnapshot(5, "state");
    assertThat(SnapshotDirectory.check(directory, meta.id())).isEqualTo(meta);

    writer.run(new SnapshotWriter.Load(meta, true));
    assertThat(((Loaded) peer.receiveMessage()).state().machineState()).isEqualTo("state");
  }

  @Test
  @DisplayName("the error for a snapshot that can't be loaded names the snapshot and the cause")
  void loadErrorNamesSnapshot() {
    var content = contentWithUnknownVersion();
    var meta = meta(9, content);
    try (var receiving = storage.receive(meta)) {
      receiving.append(0, Bytes.wrap(content));
      receiving.commit();
    }
    writer.run(new SnapshotWriter.Load(meta, true));
    assertThat(((NotLoaded) peer.receiveMessage()).reason())
        .contains("the snapshot " + meta.id() + " can't be loaded", "version 99");
  }

  @Test
  @DisplayName("a snapshot that can't be written leaves no file, and the peer is notified")
  void failedWriteLeavesNoFile() throws IOException {
    writer.run(takeRequest(5, "unwritable"));
    assertThat(peer.receiveMessage()).isInstanceOf(NotRestorable.class);
    assertThat(peer.receiveMessage())
        .isInstanceOfSatisfying(
            NotTaken.class,
            failed ->
                assertThat(failed.position())
                    .isEqualTo(new LogPosition(Term.of(1), LogIndex.of(5))));
    assertNoSnapshotFile();
  }

  @Test
  @DisplayName("a snapshot that can be written but not read back is deleted and reported")
  void deletesUnreadableSnapshot() throws IOException {
    takeSnapshot(4, "before");
    writer.run(takeRequest(5, "unreadable"));

    assertThat(peer.receiveMessage()).isInstanceOf(NotRestorable.class);
    assertThat(((NotTaken) peer.receiveMessage()).reason()).contains("can't be read back");
    assertThat(committedIndexes()).containsExactly(4L);
  }

  @Test
  @DisplayName(
      "the current snapshot is kept if the same state is written again and can't be read back")
  void keepsCurrentSnapshot() throws IOException {
    var current = takeSnapshot(5, "state");
    writer.run(new SnapshotWriter.Retain(List.of(current.id())));
    format.isReadable = false;
    writer.run(takeRequest(5, "state"));

    assertThat(peer.receiveMessage()).isInstanceOf(NotRestorable.class);
    assertThat(peer.receiveMessage()).isInstanceOf(NotTaken.class);
    assertThat(committedIndexes()).containsExactly(5L);
  }

  @Test
  @DisplayName("a round trip tells whether a snapshot would succeed, and writes no file")
  void roundTrip() throws IOException {
    writer.run(new SnapshotWriter.Check(LogIndex.of(5), "state", 1000));
    assertThat(peer.receiveMessage()).isInstanceOf(Restorable.class);
    writer.run(new SnapshotWriter.Check(LogIndex.of(5), "unreadable", 1000));
    assertThat(peer.receiveMessage()).isInstanceOf(NotRestorable.class);
    writer.run(new SnapshotWriter.Check(LogIndex.of(5), "unreadable", 2));
    assertThat(peer.receiveMessage()).isInstanceOf(NotChecked.class);
    assertNoSnapshotFile();
  }

  @Test
  @DisplayName("a snapshot is taken although the application can't release the frozen state")
  void toleratesFailedRelease() {
    format.isReleasable = false;

    writer.run(takeRequest(5, "state"));

    assertThat(peer.receiveMessage()).isInstanceOf(Taken.class);
  }

  @Test
  @DisplayName("a snapshot from a leader is loaded when it is complete")
  void loadsReceivedSnapshot() throws IOException {
    var content = content("from a leader");
    var meta = meta(9, content);
    writer.run(new SnapshotWriter.Open(ATTEMPT, meta));
    assertThat(peer.receiveMessage()).isEqualTo(new Opened(ATTEMPT, 0));

    writer.run(new SnapshotWriter.Append(ATTEMPT, 0, Bytes.wrap(content)));
    assertThat(peer.receiveMessage()).isEqualTo(new Appended(ATTEMPT, content.length));

    writer.run(new SnapshotWriter.Finish(ATTEMPT));
    var received = (Received) peer.receiveMessage();
    assertThat(received.meta()).isEqualTo(meta);
    assertThat(received.state().machineState()).isEqualTo("from a leader");
  }

  @Test
  @DisplayName("a received snapshot is rejected if its checksum differs from the announced one")
  void rejectsWrongChecksum() throws IOException {
    var content = content("from a leader");
    var meta = meta(9, content("from a LEADER")); // The size is equal, but the checksum differs.
    writer.run(new SnapshotWriter.Open(ATTEMPT, meta));
    writer.run(new SnapshotWriter.Append(ATTEMPT, 0, Bytes.wrap(content)));
    peer.getAllReceived();
    writer.run(new SnapshotWriter.Finish(ATTEMPT));

    assertThat(peer.receiveMessage()).isInstanceOf(NotReceived.class);
    assertThat(committedIndexes()).isEmpty();
  }

  @Test
  @DisplayName("a received snapshot that can't be loaded is reported with the reason")
  void unknownVersion() {
    var content = contentWithUnknownVersion();
    writer.run(new SnapshotWriter.Open(ATTEMPT, meta(9, content)));
    writer.run(new SnapshotWriter.Append(ATTEMPT, 0, Bytes.wrap(content)));
    peer.getAllReceived();
    writer.run(new SnapshotWriter.Finish(ATTEMPT));

    assertThat(((NotReceived) peer.receiveMessage()).reason()).contains("version 99");
  }

  @Test
  @DisplayName(
      "a received snapshot that can't be loaded is deleted, so that repeated transfers do not fill"
          + " the disk")
  void unknownVersionIsDeleted() throws IOException {
    var content = contentWithUnknownVersion();
    var before = takeSnapshot(5, "before");
    writer.run(new SnapshotWriter.Open(ATTEMPT, meta(9, content)));
    writer.run(new SnapshotWriter.Append(ATTEMPT, 0, Bytes.wrap(content)));
    writer.run(new SnapshotWriter.Finish(ATTEMPT));
    writer.run(new SnapshotWriter.Retain(List.of(before.id())));

    assertThat(committedIndexes()).containsExactly(5L);
  }

  @Test
  @DisplayName("snapshots that the peer does not retain are deleted")
  void deletesUnretainedSnapshots() throws IOException {
    takeSnapshot(5, "old");
    var meta = takeSnapshot(8, "new");
    writer.run(new SnapshotWriter.Retain(List.of(meta.id())));

    assertThat(committedIndexes()).containsExactly(8L);
  }

  @Test
  @DisplayName("a new snapshot of which the peer has not been notified yet is not deleted")
  void keepsNewSnapshots() throws IOException {
    var before = takeSnapshot(5, "before");
    // The peer sends this request before it is notified of the new snapshots.
    var request = new SnapshotWriter.Retain(List.of(before.id()));
    var own = takeSnapshot(8, "own");
    var content = content("a leader's");
    writer.run(new SnapshotWriter.Open(ATTEMPT, meta(9, content)));
    writer.run(new SnapshotWriter.Append(ATTEMPT, 0, Bytes.wrap(content)));
    writer.run(new SnapshotWriter.Finish(ATTEMPT));
    writer.run(request);
    assertThat(committedIndexes()).containsExactly(9L, 8L, 5L);

    writer.run(new SnapshotWriter.Retain(List.of(own.id())));
    assertThat(committedIndexes()).containsExactly(9L, 8L);
  }

  @Test
  @DisplayName("a new snapshot at the same position as a retained one is not deleted")
  void keepsNewSnapshotAtRetainedPosition() throws IOException {
    var before = takeSnapshot(5, "before");
    takeSnapshot(5, "replacement");
    writer.run(new SnapshotWriter.Retain(List.of(before.id())));

    assertThat(committedIndexes()).containsExactly(5L, 5L);
  }

  @Test
  @DisplayName("once the peer has stopped, a snapshot is aborted and leaves no file")
  void abortsSnapshotAfterPeerStops() throws IOException {
    cancellationFlag.cancel();
    writer.run(takeRequest(5, "state"));

    assertThat(peer.receiveMessage()).isInstanceOf(NotTaken.class);
    assertNoSnapshotFile();
  }

  @Test
  @DisplayName(
      "if the directory can't be opened, the snapshot fails and the next snapshot tries again")
  void retriesOpeningDirectory() {
    var attempts = new AtomicInteger();
    var retryingWriter =
        BehaviorTestKit.create(
            SnapshotWriter.create(
                "kv/p1",
                () -> {
                  if (attempts.getAndIncrement() == 0) {
                    throw new IllegalStateException("injected failure");
                  }
                  return storage;
                },
                new TextFormat(),
                1,
                Optional.empty(),
                cancellationFlag,
                peer.getRef()));

    retryingWriter.run(takeRequest(5, "state"));
    assertThat(peer.receiveMessage()).isInstanceOf(NotTaken.class);

    retryingWriter.run(takeRequest(5, "state"));
    assertThat(peer.receiveMessage()).isInstanceOf(Taken.class);
  }

  @Test
  @DisplayName("a journal that has lost its end is no reason to delete a newer snapshot")
  void keepsNewerSnapshot() {
    var named = takeSnapshot(5, "old");
    var newer = takeSnapshot(9, "new");
    close();
    open();

    writer.run(new SnapshotWriter.Load(named, false));

    assertThat(SnapshotDirectory.check(directory, newer.id())).isEqualTo(newer);
  }
}
